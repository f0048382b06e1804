// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/** The hosts that a port without a login serves: this machine and some networks. Go's package trust has the same rule, and checks the entries. */
final class TrustedNetworks {
    private final List<Network> networks = new ArrayList<>();

    /** Takes CIDR ranges that are joined by commas. */
    TrustedNetworks(String ranges) throws UnknownHostException {
        for (String range : ranges.split(",")) {
            if (!range.isEmpty()) {
                String[] parts = range.split("/");
                networks.add(new Network(InetAddress.getByName(parts[0]).getAddress(), Integer.parseInt(parts[1])));
            }
        }
    }

    boolean admits(InetAddress peer) throws SocketException {
        return peer.isLoopbackAddress() || networks.stream().anyMatch(network -> network.contains(peer.getAddress()))
                || NetworkInterface.getByInetAddress(peer) != null;
    }

    private static final class Network {
        private final byte[] address;
        private final int hostBits;

        Network(byte[] address, int prefixBits) {
            this.address = address;
            this.hostBits = address.length * Byte.SIZE - prefixBits;
        }

        boolean contains(byte[] other) {
            return other.length == address.length && new BigInteger(1, other).xor(new BigInteger(1, address)).bitLength() <= hostBits;
        }
    }
}
