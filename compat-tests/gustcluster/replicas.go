// SPDX-License-Identifier: Apache-2.0

// This file fails a test in which gust has made a keyed state less safe than it was and is configured to be.
//
// Nimbus compares each replica-set record that it stores with the one before (stateapi/replica/safety.go), and logs each breach. Reading its
// log misses no decision, however briefly that lasts, and adds no client to a site whose ZooKeeper may be secured, cut off or under test.

package gustcluster

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/gust-stream/gust/stateapi/replica"
)

// maxBreaches limits the lines that CheckReplicaSafety quotes from one log.
const maxBreaches = 5

// CheckReplicaSafety returns an error if a Nimbus has given up a complete copy of a keyed state since the site was laid out. Prepare calls it when
// the test ends.
func (s *Site) CheckReplicaSafety() (err error) {
	for name, d := range s.daemons {
		if name == Dev || slices.Contains(s.Nimbuses(), name) {
			err = errors.Join(err, checkLog(d.Log))
		}
	}
	return err
}

func checkLog(path string) (breaches error) {
	log, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) { // The test has wiped the machine.
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // it was only read
	lines := bufio.NewReader(log)
	for found := 0; found < maxBreaches && err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		if strings.Contains(line, replica.SafetyBreach) {
			found++
			breaches = errors.Join(breaches, fmt.Errorf("%s: %s", path, strings.TrimSpace(line)))
		}
	}
	if errors.Is(err, io.EOF) {
		return breaches
	}
	return errors.Join(breaches, err)
}
