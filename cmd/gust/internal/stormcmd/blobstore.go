// SPDX-License-Identifier: Apache-2.0

// This file is "storm blobstore".

package stormcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/blobs"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/storm"
)

const aclHelp = "entries u:NAME:RIGHTS or o::RIGHTS, separated by commas; the rights are r (read), w (write) and a (admin)"

func newBlobstore() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "blobstore",
		Short: "Manage the files that Nimbus distributes to topologies",
		Args:  command.Usage(cobra.NoArgs),
		RunE:  needSubcommand,
	}
	cmd.AddCommand(newBlobList(), newBlobCat(), newBlobCreate(), newBlobUpdate(), newBlobDelete(), newBlobSetACL(), newBlobReplication())
	return cmd
}

// blobOutcome is what --json prints of a command that changes a blob.
type blobOutcome struct {
	Key string `json:"key"`
	Did string `json:"did"`
}

// withBlobs runs do with a client of the leading Nimbus's blob store. Errors are reported as those of the given key.
func withBlobs(s *command.Settings, cmd *cobra.Command, key string, do func(blobs.Client) error) error {
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	const throughNimbus = "org.apache.storm.blobstore.NimbusBlobStore"
	if class := conf.String(config.ClientBlobstoreClass, throughNimbus); class != throughNimbus {
		return fmt.Errorf("%s is %s, but this command reaches blobs only through Nimbus; add -c %[1]s=%[3]s", config.ClientBlobstoreClass, class, throughNimbus)
	}
	nimbus, err := command.AwaitNimbus(cmd.Context(), conf, command.StoreTimeout(conf))
	if err != nil {
		return err
	}
	defer command.HangUp(nimbus)
	return stormcli.Explain(blobs.Explain(key, do(blobs.Client{Nimbus: nimbus, Progress: cmd.ErrOrStderr()})))
}

// fileFlag adds -f, which Storm's script spells --FILE for some subcommands.
func fileFlag(cmd *cobra.Command, file *string, help string) {
	cmd.Flags().StringVarP(file, "file", "f", "", help)
	stormcli.Alias(cmd.Flags(), "FILE", "file")
}

// withContent runs do with the named file, or with standard input if there is no name.
func withContent(cmd *cobra.Command, file string, do func(io.Reader) error) error {
	if file == "" {
		return do(stormcli.Interruptible(cmd.Context(), cmd.InOrStdin()))
	}
	in, err := os.Open(file)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // only read
	return do(in)
}

func newBlobList() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "list [KEY ...]",
		Short:   "Print the key, version and ACL of the named blobs, or of all",
		Example: "  storm blobstore list",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, keys []string) error {
			return withBlobs(&s, cmd, "", func(c blobs.Client) error {
				infos, messages, err := c.List(cmd.Context(), keys)
				if err != nil {
					return err
				}
				for _, message := range messages { // the exit status stays 0, as in Storm
					fmt.Fprintln(cmd.ErrOrStderr(), message)
				}
				if s.JSON {
					return termtext.PrintJSON(cmd.OutOrStdout(), infos)
				}
				for _, info := range infos {
					fmt.Fprintf(cmd.OutOrStdout(), "%s %d [%s]\n", info.Key, info.Version, strings.Join(info.ACL, ", "))
				}
				return nil
			})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func newBlobCat() *cobra.Command {
	var s command.Settings
	var file string
	cmd := &cobra.Command{
		Use:     "cat KEY",
		Short:   "Write the content of a blob to standard output or to a file",
		Example: "  storm blobstore cat geo.db -f geo.db",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withBlobs(&s, cmd, args[0], func(c blobs.Client) error {
				var created *os.File
				err := c.Download(cmd.Context(), args[0], func() (out io.Writer, err error) {
					if file == "" {
						return cmd.OutOrStdout(), nil
					}
					created, err = os.Create(file)
					return created, err
				})
				if created != nil {
					err = errors.Join(err, created.Close())
				}
				return err
			})
		},
	}
	s.Register(cmd)
	fileFlag(cmd, &file, "file to write (default standard output)")
	return cmd
}

func newBlobCreate() *cobra.Command {
	var s command.Settings
	var file, acl string
	var replicas int32
	cmd := &cobra.Command{
		Use:     "create KEY",
		Short:   "Create a blob from a file or from standard input",
		Example: "  storm blobstore create geo.db -f geo.db -a u:alice:rwa,o::r",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			entries, err := blobs.ParseACL(acl)
			if err != nil {
				return err
			}
			if err := atLeast(cmd, "replication-factor", replicas, 1); err != nil {
				return err
			}
			meta := &storm.SettableBlobMeta{Acl: entries}
			if replicas > 0 {
				meta.ReplicationFactor = &replicas
			}
			return withContent(cmd, file, func(content io.Reader) error {
				return withBlobs(&s, cmd, args[0], func(c blobs.Client) error {
					if err := c.Create(cmd.Context(), args[0], meta, content); err != nil {
						return err
					}
					if replicas > 1 {
						if have, err := c.Nimbus.GetBlobReplication(cmd.Context(), args[0]); err == nil && have < replicas {
							fmt.Fprintf(cmd.ErrOrStderr(), "warning: the replication factor is %d, not %d: each Nimbus holds at most one replica\n", have, replicas)
						}
					}
					return s.Report(cmd, "Successfully created "+args[0], blobOutcome{args[0], cmd.Name()})
				})
			})
		},
	}
	s.RegisterWithJSON(cmd)
	fileFlag(cmd, &file, "file to read (default standard input)")
	cmd.Flags().StringVarP(&acl, "acl", "a", "", aclHelp)
	cmd.Flags().Int32VarP(&replicas, "replication-factor", "r", 0, "number of replicas, for a blob store that lets you choose it")
	return cmd
}

func newBlobUpdate() *cobra.Command {
	var s command.Settings
	var file string
	cmd := &cobra.Command{
		Use:     "update KEY",
		Short:   "Replace the content of a blob from a file or from standard input",
		Example: "  storm blobstore update geo.db -f geo.db",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withContent(cmd, file, func(content io.Reader) error {
				return withBlobs(&s, cmd, args[0], func(c blobs.Client) error {
					if err := c.Update(cmd.Context(), args[0], content); err != nil {
						return err
					}
					return s.Report(cmd, "Successfully updated "+args[0], blobOutcome{args[0], cmd.Name()})
				})
			})
		},
	}
	s.RegisterWithJSON(cmd)
	fileFlag(cmd, &file, "file to read (default standard input)")
	return cmd
}

func newBlobDelete() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "delete KEY ...",
		Short:   "Delete blobs that no topology uses",
		Example: "  storm blobstore delete geo.db",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, keys []string) error {
			return withBlobs(&s, cmd, "", func(c blobs.Client) error {
				for _, key := range keys {
					if err := c.Nimbus.DeleteBlob(cmd.Context(), key); err != nil {
						return blobs.Explain(key, err)
					}
					if err := s.Report(cmd, "deleted "+key, blobOutcome{key, cmd.Name()}); err != nil {
						return err
					}
				}
				return nil
			})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func newBlobSetACL() *cobra.Command {
	var s command.Settings
	var acl string
	cmd := &cobra.Command{
		Use:     "set-acl KEY",
		Short:   "Replace the ACL of a blob",
		Example: "  storm blobstore set-acl geo.db -s u:alice:rwa,o::r",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			entries, err := blobs.ParseACL(acl)
			if err != nil {
				return err
			}
			return withBlobs(&s, cmd, args[0], func(c blobs.Client) error {
				meta, err := c.Nimbus.GetBlobMeta(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				if len(entries) > 0 {
					meta.Settable.Acl = entries
				}
				if err := c.Nimbus.SetBlobMeta(cmd.Context(), args[0], meta.Settable); err != nil {
					return err
				}
				line := fmt.Sprintf("Setting ACL for %s to [%s]", args[0], strings.Join(blobs.FormatACL(meta.Settable.Acl), ", "))
				return s.Report(cmd, line, blobOutcome{args[0], cmd.Name()})
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().StringVarP(&acl, "set", "s", "", aclHelp)
	return cmd
}

func newBlobReplication() *cobra.Command {
	var s command.Settings
	var read, update bool
	var replicas int32
	cmd := &cobra.Command{
		Use:     "replication (--read | --update -r NUMBER) KEY",
		Short:   "Print or change the replication factor of a blob",
		Example: "  storm blobstore replication --read geo.db",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := atLeast(cmd, "replication-factor", replicas, 1); err != nil {
				return err
			}
			if read == update || update != (replicas > 0) {
				return errors.New("replication needs either --read, or --update with --replication-factor")
			}
			return withBlobs(&s, cmd, args[0], func(c blobs.Client) (err error) {
				line := "Current replication factor"
				if read {
					replicas, err = c.Nimbus.GetBlobReplication(cmd.Context(), args[0])
				} else {
					line = "Replication factor is set to"
					replicas, err = c.Nimbus.UpdateBlobReplication(cmd.Context(), args[0], replicas)
				}
				if err != nil {
					return err
				}
				return s.Report(cmd, fmt.Sprint(line, " ", replicas), map[string]any{"key": args[0], "replicationFactor": replicas})
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVar(&read, "read", false, "print the replication factor")
	cmd.Flags().BoolVar(&update, "update", false, "change the replication factor")
	cmd.Flags().Int32VarP(&replicas, "replication-factor", "r", 0, "new number of replicas")
	return cmd
}
