// SPDX-License-Identifier: Apache-2.0

// The choice of an engine for each component. It is stored in the topology's conf, so that the scheduler, supervisors and workers
// agree.

package nimbus

import (
	"archive/zip"
	"io/fs"
	"os"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/topology/engine"
)

// withEngines returns the code with an engine chosen for each component, replacing any choice in its conf. The components of a
// running topology keep their engines where possible.
func (n *Nimbus) withEngines(c *model.Code, jar fs.FS) (*model.Code, error) {
	plan, err := engine.Decide(engine.Input{
		Conf: c.Conf, Topology: c.System, Jar: jar, Homes: n.homes(), NoJava: n.noJava(), Running: n.runningEngines(c),
	})
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	engines := plan.Engines()
	if engines == nil && !c.Conf.Has(config.GustTopologyEngines) {
		return c, nil
	}
	next := *c
	next.Conf = config.Merge(c.Conf, nil)
	delete(next.Conf, config.GustTopologyEngines)
	if engines != nil {
		next.Conf[config.GustTopologyEngines] = engines
	}
	return &next, nil
}

// runningEngines returns the present engine of each component of the topology that next is new code for. It returns nil for a topology
// that is being submitted, and if next asks for another gust.topology.worker.engine.
func (n *Nimbus) runningEngines(next *model.Code) map[string]engine.Engine {
	t := n.model.ByID(next.Conf.String(config.StormId, ""))
	if t == nil || t.Code.Conf.String(config.GustTopologyWorkerEngine, "") != next.Conf.String(config.GustTopologyWorkerEngine, "") {
		return nil
	}
	onGo, running := t.Code.Conf.Map(config.GustTopologyEngines), map[string]engine.Engine{}
	for _, component := range t.Code.Tasks {
		running[component] = engine.Java
		if onGo[component] == string(engine.Go) {
			running[component] = engine.Go
		}
	}
	return running
}

// noJava reports whether some supervisor cannot start Java workers. The scheduler may choose any of them.
func (n *Nimbus) noJava() bool {
	infos, _ := n.model.SupervisorsWithTime()
	for _, info := range infos {
		if cluster.NoJava(info) {
			return true
		}
	}
	return len(infos) == 0 && n.cfg.NoJava
}

// homes returns the versions of the supervisors' Storm homes, or that of Nimbus while no supervisor is registered.
func (n *Nimbus) homes() []string {
	infos, _ := n.model.SupervisorsWithTime()
	if len(infos) == 0 {
		return []string{n.cfg.Version}
	}
	versions := make([]string, 0, len(infos))
	for _, info := range infos {
		versions = append(versions, info.GetVersion())
	}
	return versions
}

// jarFS is the content of a JAR. It opens the file lazily, because most topologies never need it. Its creator must close it.
type jarFS struct {
	open func() (*os.File, error)

	once sync.Once
	file *os.File
	zip  *zip.Reader
	err  error
}

func jarFile(path string) *jarFS {
	return &jarFS{open: func() (*os.File, error) { return os.Open(path) }}
}

func (n *Nimbus) jarBlob(id string) *jarFS {
	return &jarFS{open: func() (*os.File, error) {
		blob, err := n.blobs.Open(model.JarKey(id))
		if err != nil {
			return nil, err
		}
		return blob.File, nil
	}}
}

// Open implements fs.FS.
func (j *jarFS) Open(name string) (fs.File, error) {
	j.once.Do(j.read)
	if j.err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: j.err}
	}
	return j.zip.Open(name)
}

func (j *jarFS) read() {
	if j.file, j.err = j.open(); j.err != nil {
		return
	}
	info, err := j.file.Stat()
	if err == nil {
		j.zip, err = zip.NewReader(j.file, info.Size())
	}
	j.err = err
}

func (j *jarFS) close() {
	if j.file != nil {
		_ = j.file.Close() // only read from
	}
}

// decideEngines chooses the engines of a submitted topology.
func (n *Nimbus) decideEngines(s *model.Submission) error {
	jar := jarFile(s.Jar)
	defer jar.close()
	c, err := n.withEngines(s.State.Code, jar)
	if err != nil {
		return err
	}
	s.State.SetCode(c)
	if keys := c.Unsupported(); len(keys) > 0 {
		n.log.Warn("keys have no effect on the components that run on Go workers", zap.String("topology_id", s.ID), zap.Strings("keys", keys))
	}
	return nil
}
