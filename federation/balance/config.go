// SPDX-License-Identifier: Apache-2.0

// This file reads a site's threshold and contracts.

package balance

import (
	"fmt"

	"github.com/gust-stream/gust/config"
)

// Contract is this site's side of an agreement with one peer. Prices are for one core, in any unit on which the two agree.
type Contract struct {
	// Cores is the maximum of the peer's load that this site accepts, at Price.
	Cores float64 `json:"cores"`
	Price float64 `json:"price"`
	// Pay is the highest price that this site pays the peer. Mbits limits the traffic that one slide may add to their link, in Mbit/s; 0 is
	// no limit.
	Pay   float64 `json:"pay"`
	Mbits float64 `json:"mbits"`
}

// Config is gust.balance.*.
type Config struct {
	// Cores is the load above which the site offers tasks. With 0, it neither offers nor accepts any.
	Cores float64
	// Moves means that the gateway follows the advice without an operator.
	Moves     bool
	Contracts map[string]Contract
}

// ConfigFrom reads the settings from a site's conf.
func ConfigFrom(conf config.Conf) (Config, error) {
	cfg := Config{Cores: conf.Float(config.GustBalanceCores, 0), Moves: conf.Bool(config.GustBalanceAuto, false)}
	if err := config.Decode(conf[config.GustBalanceContracts], &cfg.Contracts); err != nil {
		return cfg, fmt.Errorf("%s takes {cores, price, pay, mbits} by site: %w", config.GustBalanceContracts, err)
	}
	for site, c := range cfg.Contracts {
		if min(c.Cores, c.Price, c.Pay, c.Mbits) < 0 || cfg.Cores <= 0 {
			return cfg, fmt.Errorf("the contract with site %s needs %s to be set, and may contain no negative number", site, config.GustBalanceCores)
		}
	}
	return cfg, nil
}
