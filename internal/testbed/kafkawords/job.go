// SPDX-License-Identifier: Apache-2.0

// This file submits the topology, writes its input and reads its results.

package kafkawords

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

const (
	// Rate is the number of records a second that Feed writes.
	Rate = 200
	// WordsPerRecord is the length of each record that Feed and Fill write.
	WordsPerRecord = 3

	partitions = 4
	// vocabulary is the number of words in each phase.
	vocabulary = 20
	batchEvery = 50 * time.Millisecond
)

// Job is one topology. Its name is also that of its topic and of its consumer group. Set the exported fields, and then call Create.
type Job struct {
	Name, Jar string
	// Out is the directory in which the tasks write their files.
	Out    string
	Broker *kafkatest.Broker
	// Gust runs a command of gust against the cluster.
	Gust func(ctx context.Context, args ...string) (string, error)

	mu      sync.Mutex
	phase   string
	written int64
	want    map[string]int64
}

// Errors is the difference between the counts and the topic, in words.
type Errors struct{ Twice, Lost int64 }

// Create creates the topic.
func (j *Job) Create(ctx context.Context) error {
	j.want = map[string]int64{}
	j.phase = "start"
	return errors.Join(os.MkdirAll(j.Out, 0o700), j.Broker.CreateTopic(ctx, j.Name, partitions))
}

// Submit submits or updates the topology with KEY=VALUE entries of its conf. It keeps the field of the counts, unless words.stateful,
// words.unkept or gust.state.fields is among them.
func (j *Job) Submit(ctx context.Context, conf ...string) (string, error) {
	args := []string{"storm", "jar", "-c", "gust.topology.update=true"}
	entries := strings.Join(conf, " ")
	if !strings.Contains(entries, "words.stateful=") && !strings.Contains(entries, "gust.state.fields=") && !strings.Contains(entries, "words.unkept=") {
		args = append(args, "-c", `gust.state.fields={"count":["counts"]}`)
	}
	args = append(args, j.Jar, "Words", "words.name="+j.Name, "words.brokers="+j.Broker.Plain, "words.out="+j.Out)
	return j.Gust(ctx, append(args, conf...)...)
}

// Begin starts a phase. Each phase has its own words, so that a wrong count shows when it has arisen. The name has no spaces.
func (j *Job) Begin(phase string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.phase = phase
}

// Write writes one record to the first partition.
func (j *Job) Write(ctx context.Context, line string) error {
	j.mu.Lock()
	record := j.record(0, line)
	j.mu.Unlock()
	return j.Broker.Client.ProduceSync(ctx, record).FirstErr()
}

// record counts a line. The caller holds mu.
func (j *Job) record(partition int32, line string) *kgo.Record {
	j.written++
	for word := range strings.FieldsSeq(line) {
		j.want[word]++
	}
	return &kgo.Record{Topic: j.Name, Partition: partition, Value: []byte(line)}
}

// Fill writes a number of records at once.
func (j *Job) Fill(ctx context.Context, count int) error {
	records := make([]*kgo.Record, count)
	j.mu.Lock()
	for i := range records {
		words := make([]string, WordsPerRecord)
		for k := range words {
			words[k] = fmt.Sprint(j.phase, "/", (j.written+int64(k))%vocabulary)
		}
		records[i] = j.record(int32(j.written%partitions), strings.Join(words, " "))
	}
	j.mu.Unlock()
	return j.Broker.Client.ProduceSync(ctx, records...).FirstErr()
}

// Feed writes steady input until stop is called.
func (j *Job) Feed(ctx context.Context) (stop func() error) {
	feeding, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		var err error
		began := time.Now()
		for sent := 0; err == nil && clock.Wait(feeding, batchEvery) == nil; {
			due := int(time.Since(began).Seconds() * Rate)
			err = j.Fill(ctx, due-sent)
			sent = due
		}
		ended <- err
	}()
	return sync.OnceValue(func() error {
		cancel()
		return <-ended
	})
}

// Committed returns the sum of the group's offsets.
func (j *Job) Committed(ctx context.Context) (sum int64, _ error) {
	var all []kafkaclient.Partition
	for number := range int32(partitions) {
		all = append(all, kafkaclient.Partition{Topic: j.Name, Number: number})
	}
	offsets, err := kafkaclient.Committed(ctx, j.Broker.Client, j.Name, all)
	for _, at := range offsets {
		sum += at.Next
	}
	return sum, err
}

// AwaitCommitted waits until the group has committed as many records as have been written so far.
func (j *Job) AwaitCommitted(ctx context.Context) error {
	j.mu.Lock()
	written := j.written
	j.mu.Unlock()
	return testbed.Await(ctx, fmt.Sprint("the commit of ", written, " records"), 100*time.Millisecond, func() (bool, error) {
		committed, err := j.Committed(ctx)
		return committed >= written, err
	})
}

// Sample is what one counting task has written.
type Sample struct {
	Time   time.Time
	Counts map[string]int64
}

// Total returns the sum of the counts.
func (s Sample) Total() (sum int64) {
	for _, count := range s.Counts {
		sum += count
	}
	return sum
}

// Samples waits until each counting task has written its counts after the call, and returns them.
func (j *Job) Samples(ctx context.Context) ([]Sample, error) {
	return j.SamplesOf(ctx, "counts-0", "counts-1")
}

// SamplesOf is like Samples for the tasks that write certain files.
func (j *Job) SamplesOf(ctx context.Context, files ...string) (samples []Sample, _ error) {
	began := time.Now()
	err := testbed.Await(ctx, "the counts", 100*time.Millisecond, func() (bool, error) {
		samples = nil
		for _, file := range files {
			s, err := readSample(filepath.Join(j.Out, file))
			if err != nil || !s.Time.After(began) {
				return false, err
			}
			samples = append(samples, s)
		}
		return true, nil
	})
	return samples, err
}

func readSample(file string) (Sample, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return Sample{}, nil
	} else if err != nil {
		return Sample{}, err
	}
	head, rest, _ := strings.Cut(string(text), "\n")
	millis, err := strconv.ParseInt(head, 10, 64)
	s := Sample{Time: time.UnixMilli(millis), Counts: map[string]int64{}}
	for line := range strings.Lines(rest) {
		word, number, _ := strings.Cut(strings.TrimSpace(line), " ")
		count, countErr := strconv.ParseInt(number, 10, 64)
		err = errors.Join(err, countErr)
		s.Counts[word] = count
	}
	return s, err
}

// Compare waits for the end of the input, which must have stopped. It returns the errors of each phase that has any.
func (j *Job) Compare(ctx context.Context) (map[string]Errors, error) {
	if err := j.AwaitCommitted(ctx); err != nil {
		return nil, err
	}
	samples, err := j.Samples(ctx)
	if err != nil {
		return nil, err
	}
	excess := map[string]int64{}
	for word, count := range j.want {
		excess[word] = -count
	}
	for _, s := range samples {
		for word, count := range s.Counts {
			excess[word] += count
		}
	}
	wrong := map[string]Errors{}
	for word, difference := range excess {
		phase, _, _ := strings.Cut(word, "/")
		if difference != 0 {
			wrong[phase] = Errors{Twice: wrong[phase].Twice + max(difference, 0), Lost: wrong[phase].Lost + max(-difference, 0)}
		}
	}
	return wrong, nil
}
