// SPDX-License-Identifier: Apache-2.0

package schemas

// This file finds and registers the schemas with which sinks write.

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gust-stream/gust/dataflow"
)

// ErrNotFound is wrapped by the error for a subject or a schema that the registry lacks. Someone may still add it, so that error also wraps
// dataflow.ErrUnavailable.
var ErrNotFound = errors.New("it is not there")

// Registrar has the requests of a sink that is being opened.
type Registrar struct {
	// Find returns the entry of a schema in a subject. Register also adds it, if that is necessary and allowed.
	Find, Register func(subject string, schema sr.Schema) (sr.SubjectSchema, error)
	// Versions lists those of a subject. Version returns one, or the latest for -1.
	Versions func(subject string) ([]int, error)
	Version  func(subject string, version int) (sr.SubjectSchema, error)
	ByID     func(subject string, id int) (sr.SubjectSchema, error)
}

func newRegistrar(ctx context.Context, client *sr.Client, kind sr.SchemaType, mayAdd bool) Registrar {
	find := func(subject string, schema sr.Schema) (sr.SubjectSchema, error) {
		schema.Type = kind
		found, err := client.LookupSchema(ctx, subject, schema)
		return found, classify(subject, err)
	}
	return Registrar{
		Find: find,
		Register: func(subject string, schema sr.Schema) (sr.SubjectSchema, error) {
			schema.Type = kind
			found, err := find(subject, schema)
			if !mayAdd || !errors.Is(err, ErrNotFound) {
				return found, err
			}
			if _, err := client.RegisterSchema(ctx, subject, schema, -1, -1); err != nil {
				return found, classify(subject, err)
			}
			return find(subject, schema)
		},
		Versions: func(subject string) ([]int, error) {
			versions, err := client.SubjectVersions(ctx, subject)
			return versions, classify(subject, err)
		},
		Version: func(subject string, version int) (sr.SubjectSchema, error) {
			found, err := client.SchemaByVersion(ctx, subject, version)
			return found, classify(subject, err)
		},
		ByID: func(subject string, id int) (sr.SubjectSchema, error) {
			schema, err := schemaByID(ctx, client, subject, id)
			return sr.SubjectSchema{ID: id, Schema: schema}, classify(subject, err)
		},
	}
}

// classify says whether an error halts the job, or may pass.
func classify(subject string, err error) error {
	answer, isAnswer := errors.AsType[*sr.ResponseError](err)
	switch {
	case err == nil:
		return nil
	case isAnswer && (answer.StatusCode == http.StatusConflict || answer.StatusCode == http.StatusUnprocessableEntity):
		return dataflow.Halt(fmt.Errorf("the registry refuses the schema for the subject %q: %w", subject, err))
	case !unreachable(err):
		err = fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	return fmt.Errorf("%w: find the schema in the subject %q of the registry: %w", dataflow.ErrUnavailable, subject, err)
}
