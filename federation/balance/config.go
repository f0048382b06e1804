// SPDX-License-Identifier: Apache-2.0

// This file reads a site's threshold and contracts.

package balance

import (
	"fmt"

	"github.com/gust-stream/gust/config"
)

// Contract is this site's side of an agreement with one peer. Prices are for a core, in whatever the two reckon in.
type Contract struct {
	// Cores is the most of the peer's work that this site accepts, at Price.
	Cores float64 `json:"cores"`
	Price float64 `json:"price"`
	// Pay is the highest price that this site pays the peer, Mbits what one move may add to their link (Mbit/s, 0 for any).
	Pay   float64 `json:"pay"`
	Mbits float64 `json:"mbits"`
}

// Config is gust.balance.*.
type Config struct {
	// Cores is the threshold; with 0 a site neither offers nor accepts.
	Cores float64
	// Moves says that advice is followed without an operator.
	Moves     bool
	Contracts map[string]Contract
}

// ConfigFrom reads it.
func ConfigFrom(conf config.Conf) (Config, error) {
	cfg := Config{Cores: conf.Float(config.GustBalanceCores, 0), Moves: conf.Bool(config.GustBalanceAuto, false)}
	if err := config.Decode(conf[config.GustBalanceContracts], &cfg.Contracts); err != nil {
		return cfg, fmt.Errorf("%s takes {cores, price, pay, mbits} by site: %w", config.GustBalanceContracts, err)
	}
	for site, c := range cfg.Contracts {
		if min(c.Cores, c.Price, c.Pay, c.Mbits) < 0 || cfg.Cores <= 0 {
			return cfg, fmt.Errorf("the contract with site %s needs %s, and no number below 0", site, config.GustBalanceCores)
		}
	}
	return cfg, nil
}
