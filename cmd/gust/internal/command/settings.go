// SPDX-License-Identifier: Apache-2.0

// This file holds the flags that all commands share and what is read because of them: the conf, the Storm home, a
// connection to Nimbus.

package command

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

// ReferenceStorm is the Storm release that gust is compared with, and the one that make lays out.
const ReferenceStorm = config.TableVersion

// Settings are the flags that say where the conf comes from.
type Settings struct {
	StormHome  string
	ConfFile   string
	Options    []string
	JSON       bool
	ReadDir    string // the conf directory to read, "" for the usual one
	OwnDirs    bool   // the command chooses the default data directories itself
	HomeChosen bool   // set by load; see stormhome.Home.Chosen
	// Older is set by Load if this machine's Java is too old for the newest release of the Storm home, and says so.
	Older      string
	homeOrigin stormhome.Origin // set by Load
	release    string           // the release of a home with several that a client has to use, or ""
	warned     bool             // load has said that it does not read a home's conf
}

// Register adds the flags that find the configuration.
func (s *Settings) Register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&s.StormHome, "storm-home", "", "directory of a Storm home (default $STORM_HOME, else one that is found on this machine)")
	flags.StringVar(&s.ConfFile, "config", "", "configuration file to read instead of storm.yaml")
	flags.StringArrayVarP(&s.Options, "conf", "c", nil, "override a configuration value, as key=value; may be repeated")
}

// RegisterJSON adds --json.
func (s *Settings) RegisterJSON(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&s.JSON, "json", false, "print JSON")
}

// RegisterWithJSON adds the flags of a command that reads the conf and can print JSON.
func (s *Settings) RegisterWithJSON(cmd *cobra.Command) {
	s.Register(cmd)
	s.RegisterJSON(cmd)
}

// Load reads the conf.
func (s *Settings) Load() (config.Conf, config.Sources, error) {
	overrides, err := config.ParseOverrides(s.Options)
	if err != nil {
		return nil, config.Sources{}, UsageError{Err: err}
	}
	home, err := s.FindHome(overrides)
	if err != nil {
		return nil, config.Sources{}, err
	}
	options := config.Options{
		StormHome: home.Dir, IgnoreHomeConf: !home.Chosen(), ConfDir: s.ReadDir, ConfFile: s.ConfFile, Overrides: overrides, Env: os.Getenv,
	}
	conf, sources, err := config.Load(options)
	if home.Dir != "" && !home.Chosen() && (err != nil || stormhome.Check(home.Dir) != nil) {
		// Damage to a home that nobody chose stops only the commands that need a home, and needHome describes it.
		home, options.StormHome = stormhome.Home{}, ""
		conf, sources, err = config.Load(options)
	}
	if releases := stormhome.Releases(home.Dir); err == nil && releases != nil {
		conf, sources, err = s.loadRelease(options, conf, releases)
	}
	if err != nil {
		if errors.Is(err, zip.ErrFormat) { // Storm's defaults are read from its client JAR
			return nil, sources, cmp.Or(stormhome.CheckFully(home.Dir), err)
		}
		return nil, sources, fmt.Errorf("read the conf: %w", err)
	}
	if file := unreadConf(conf, sources); file != "" && !s.warned {
		s.warned = true
		fmt.Fprintf(os.Stderr, "warning: %s is not read, because no setting names that Storm home; set STORM_HOME=%s to use it\n", file, home.Dir)
	}
	s.HomeChosen = home.Chosen()
	s.homeOrigin = home.Origin
	PlaceData(conf, sources, home, s.OwnDirs)
	return conf, sources, nil
}

// Nimbus connects to the leading Nimbus.
func (s *Settings) Nimbus(ctx context.Context) (*leader.Nimbus, error) {
	conf, _, err := s.Load()
	if err != nil {
		return nil, err
	}
	return AwaitNimbus(ctx, conf, time.Minute)
}

// Ask runs do with a connection to the leading Nimbus, and puts the text of an exception of its in place of the generated one.
func (s *Settings) Ask(ctx context.Context, do func(*leader.Nimbus) error) error {
	nimbus, err := s.Nimbus(ctx)
	if err != nil {
		return err
	}
	defer HangUp(nimbus)
	return stormcli.Explain(do(nimbus))
}

// HangUp ends a connection to Nimbus; all answers have been read, so nothing is lost by an error.
func HangUp(nimbus *leader.Nimbus) { _ = nimbus.Close() }

// DialNimbus connects to the leading Nimbus.
func DialNimbus(ctx context.Context, conf config.Conf) (*leader.Nimbus, error) {
	return DialNimbusFor(ctx, conf, time.Minute)
}

// DialNimbusFor connects to the leading Nimbus, with a timeout for each call.
func DialNimbusFor(ctx context.Context, conf config.Conf, timeout time.Duration) (*leader.Nimbus, error) {
	dial, err := NimbusDialer(conf, timeout)
	if err != nil {
		return nil, err
	}
	return dial(ctx)
}

// NimbusDialer returns a function that connects to the leading Nimbus. Callers that connect repeatedly keep it, because it caches
// Kerberos tickets.
func NimbusDialer(conf config.Conf, timeout time.Duration) (func(context.Context) (*leader.Nimbus, error), error) {
	cfg, err := NimbusAccess(conf, timeout)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*leader.Nimbus, error) {
		nimbus, err := leader.Dial(ctx, cfg)
		if errors.Is(err, leader.ErrNone) && !errors.Is(err, rpc.ErrLogin) && ctx.Err() == nil {
			if slices.ContainsFunc(cfg.Seeds, func(seed string) bool { return !trust.IsLoopback(seed) }) {
				err = fmt.Errorf("%w\na Nimbus without a login closes the connections of hosts outside its %s, and logs their addresses", err, config.GustTrustedNetworks)
			}
			err = fmt.Errorf("%w\ncheck nimbus.seeds and nimbus.thrift.port, in storm.yaml or with -c; for gust dev --dir DIR, set STORM_CONF_DIR=DIR/conf", err)
		}
		return nimbus, err
	}, nil
}

// NimbusAccess reads where Nimbus is and how it is spoken to.
func NimbusAccess(conf config.Conf, timeout time.Duration) (leader.Config, error) {
	cfg := leader.Config{
		Seeds: conf.Strings(config.NimbusSeeds),
		Port:  int(conf.Int(config.NimbusThriftPort, 6627)),
		RPC: rpc.ClientConfig{
			MaxFrame:       int(conf.Int(config.NimbusThriftMaxBufferSize, rpc.DefaultMaxFrame)),
			ConnectTimeout: 10 * time.Second,
			CallTimeout:    timeout,
		},
	}
	credentials, err := thriftauth.NewClient(conf, thriftauth.Nimbus)
	if err != nil {
		return cfg, fmt.Errorf("read the credentials for Nimbus: %w", err)
	}
	if conf.String(config.StormDoAsUser, "") != "" && !credentials.CanImpersonate() {
		fmt.Fprintf(os.Stderr, "warning: %s has no effect, because it needs the Kerberos or the digest transport\n", config.StormDoAsUser)
	}
	return credentials.Leader(cfg), nil
}

// Report prints a line, or with --json a value.
func (s *Settings) Report(cmd *cobra.Command, line string, value any) error {
	if s.JSON {
		return termtext.PrintJSON(cmd.OutOrStdout(), value)
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), line)
	return err
}
