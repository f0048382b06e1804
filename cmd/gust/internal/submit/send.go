// SPDX-License-Identifier: Apache-2.0

// This file uploads a topology and submits it to Nimbus.

package submit

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"time"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// chunkSize is how many bytes of a JAR go in one call: what Storm's clients send, and well below its limit of a frame.
const chunkSize = 307200

// Result describes a topology that Nimbus has accepted.
type Result struct {
	Packed

	Name    string `json:"name"`
	ID      string `json:"id"`
	Warning string `json:"warning,omitempty"`
}

// Options control Send.
type Options struct {
	// Inactive submits the topology with its spouts deactivated.
	Inactive bool
	// Credentials are stored with the topology, if there are any.
	Credentials map[string]string
	// Warnings receives the names of files that are left out of the JAR. Progress receives the progress of a large upload,
	// and Result.Warning. Neither may be nil.
	Warnings, Progress io.Writer
}

// Send packs and uploads a topology's resources, and submits it. Call AddSecret first.
func Send(ctx context.Context, nimbus *leader.Nimbus, d *Topology, o Options) (Result, error) {
	if ok, err := nimbus.IsTopologyNameAllowed(ctx, d.Name); err != nil {
		return Result{}, stormcli.Explain(err)
	} else if !ok {
		return Result{}, fmt.Errorf("a topology named %s cannot be submitted: %w", d.Name, whyNotAllowed(ctx, nimbus, d.Name))
	}
	packed, location, err := packAndUpload(ctx, nimbus, d, o)
	if err != nil {
		return Result{}, err
	}
	done := Result{Name: d.Name, Packed: packed}
	text, err := d.Conf.JSON()
	if err != nil {
		return Result{}, fmt.Errorf("conf of the topology: %w", err)
	}
	status := storm.TopologyInitialStatus_ACTIVE
	if o.Inactive {
		status = storm.TopologyInitialStatus_INACTIVE
	}
	options := &storm.SubmitOptions{InitialStatus: status}
	if len(o.Credentials) > 0 {
		options.Creds = &storm.Credentials{Creds: o.Credentials}
	}
	if err := nimbus.SubmitTopologyWithOpts(ctx, d.Name, location, string(text), d.Storm, options); err != nil {
		return Result{}, explainRefusal(d, err)
	}
	summary, err := nimbus.GetTopologySummaryByName(ctx, d.Name)
	if err != nil {
		return Result{}, stormcli.Explain(err)
	}
	done.ID = summary.ID
	saved, _ := stormcli.TopologyConf(ctx, nimbus, done.ID) // The warnings are also events.
	termtext.PrintWarnings(o.Warnings, saved.Strings(config.GustStateWarnings))
	done.Warnings = append(done.Warnings, saved.Strings(config.GustStateWarnings)...)
	done.Warning = replicationWarning(ctx, nimbus, saved)
	if done.Warning != "" {
		_, _ = fmt.Fprintln(o.Progress, "Warning:", done.Warning) // the topology runs all the same
	}
	return done, nil
}

// packAndUpload checks that the cluster can run a topology, and returns the location of its JAR there.
func packAndUpload(ctx context.Context, nimbus *leader.Nimbus, d *Topology, o Options) (_ Packed, location string, _ error) {
	if err := checkDataflow(ctx, nimbus, d); err != nil {
		return Packed{}, "", err
	}
	if err := checkPython(ctx, nimbus, d); err != nil {
		return Packed{}, "", err
	}
	jar, err := os.CreateTemp("", "gust-submit-*.jar")
	if err != nil {
		return Packed{}, "", fmt.Errorf("pack the resources: %w", err)
	}
	defer os.Remove(jar.Name()) //nolint:errcheck // a file in the system's own place for temporary files
	defer jar.Close()           //nolint:errcheck // it was read to its end or is given up
	packed, err := d.Pack(jar)
	if err != nil {
		return Packed{}, "", err
	}
	termtext.PrintWarnings(o.Warnings, packed.Warnings)
	location, err = Upload(ctx, nimbus, jar, o.Progress)
	return packed, location, err
}

// UpdateRequest uploads a topology's resources, and returns the request that makes it the next version of the running one. Call AddSecret
// first.
func UpdateRequest(ctx context.Context, nimbus *leader.Nimbus, d *Topology, o Options) (r update.Request, err error) {
	r = update.Request{Topology: d.Name, Inactive: o.Inactive, Credentials: o.Credentials}
	text, err := d.Conf.JSON()
	if err != nil {
		return r, fmt.Errorf("conf of the topology: %w", err)
	}
	r.Conf = string(text)
	if r.Code, err = rpc.Encode(ctx, d.Storm); err != nil {
		return r, fmt.Errorf("encode the topology: %w", err)
	}
	_, r.Jar, err = packAndUpload(ctx, nimbus, d, o)
	return r, err
}

// whyNotAllowed finds out why Nimbus refuses a name, because Nimbus answers only yes or no.
func whyNotAllowed(ctx context.Context, nimbus storm.Nimbus, name string) error {
	if topology.CheckName(name) != nil {
		return errors.New(`a name must not contain / . : \ or a line break`)
	}
	summary, err := nimbus.GetTopologySummaryByName(ctx, name)
	_, absent := errors.AsType[*storm.NotAliveException](err)
	switch {
	case absent:
		if err := blobstore.CheckKey(name + "-2147483647-2147483647-stormcode.ser"); err != nil {
			return fmt.Errorf("the name becomes part of the names of blobs: %w", err)
		}
		return errors.New("one of that name has ended only just now; submit again")
	case err != nil:
		return stormcli.Explain(err)
	case summary.Status == storm.TopologyStatus_KILLED.String():
		return errors.New("one of that name was killed and is still draining; submit again when storm list no longer shows it")
	}
	return errors.New("one of that name is already running; kill it, or choose another name with --name, or replace it with --update")
}

// replicationWarning returns the warning that Nimbus records as an event when keyed state cannot be replicated as configured.
// Thrift's submit call cannot return it. The result is empty if there is no warning or if Nimbus does not answer.
func replicationWarning(ctx context.Context, nimbus storm.Nimbus, conf config.Conf) string {
	if conf == nil {
		return ""
	}
	wanted, err := replica.ParseRedundancy(int(conf.Int(config.GustStateCopies, 1)), conf.String(config.GustStateErasure, replica.NoCode))
	if err != nil || wanted.Warning(0) == "" {
		return ""
	}
	site, err := nimbus.GetClusterInfo(ctx)
	if err != nil {
		return ""
	}
	return wanted.Warning(len(site.Supervisors))
}

// reportEvery is the time between two lines about an upload's progress, and before the first.
const reportEvery = 2 * time.Second

// Upload sends a file to Nimbus and returns its location there.
func Upload(ctx context.Context, nimbus *leader.Nimbus, file *os.File, progress io.Writer) (string, error) {
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return "", fmt.Errorf("upload the resources: %w", err)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return "", fmt.Errorf("upload the resources: %w", err)
	}
	location, err := nimbus.BeginFileUpload(ctx)
	if err != nil {
		return "", stormcli.Explain(err)
	}
	buffer, reported := make([]byte, chunkSize), time.Now()
	for sent := int64(0); ; {
		n, err := io.ReadFull(file, buffer)
		if n > 0 {
			if err := nimbus.UploadChunk(ctx, location, buffer[:n]); err != nil {
				return "", fmt.Errorf("upload the resources: %w", stormcli.Explain(err))
			}
			sent += int64(n)
			if time.Since(reported) >= reportEvery {
				reported = time.Now()
				fmt.Fprintf(progress, "uploaded %d of %d kB\n", sent/1024, size/1024)
			}
		}
		if err == io.EOF || err == io.ErrUnexpectedEOF {
			break
		}
		if err != nil {
			return "", fmt.Errorf("upload the resources: %w", err)
		}
	}
	if err := nimbus.FinishFileUpload(ctx, location); err != nil {
		return "", fmt.Errorf("upload the resources: %w", stormcli.Explain(err))
	}
	return location, nil
}

// AddSecret gives a topology its credentials for ZooKeeper, as Storm's clients do. It takes those of the conf if they are usable,
// and generates new ones otherwise.
func AddSecret(client, topology config.Conf) {
	merged := config.Merge(client, topology)
	payload := merged.String(config.StormZookeeperTopologyAuthPayload, "")
	if !regexp.MustCompile(`^\S+:\S+$`).MatchString(payload) {
		var random [16]byte
		// Read never fails.
		_, _ = rand.Read(random[:])
		payload = fmt.Sprintf("%d:%d", int64(binary.BigEndian.Uint64(random[:8])), int64(binary.BigEndian.Uint64(random[8:])))
	}
	topology[config.StormZookeeperTopologyAuthPayload] = payload
	topology[config.StormZookeeperTopologyAuthScheme] = "digest"
}
