package dev.trivet.docker.swarm;

import java.math.BigInteger;
import java.net.InetAddress;

/** Compares ranges of IP addresses. */
public final class Subnets {
  private Subnets() {}

  /**
   * Whether two ranges have an address in common. Each is a subnet in CIDR notation, or a single
   * address.
   *
   * @throws IllegalArgumentException if one is neither
   */
  public static boolean overlap(String first, String second) {
    byte[] x = addressOf(first);
    byte[] y = addressOf(second);
    int bits = x.length * Byte.SIZE;
    int hostBits = bits - Math.min(prefixOf(first, bits), prefixOf(second, bits));
    return x.length == y.length
        && new BigInteger(1, x).xor(new BigInteger(1, y)).bitLength() <= hostBits;
  }

  private static byte[] addressOf(String range) {
    return InetAddress.ofLiteral(range.split("/", 2)[0]).getAddress();
  }

  private static int prefixOf(String range, int ofSingleAddress) {
    int slash = range.indexOf('/');
    return slash < 0 ? ofSingleAddress : Integer.parseInt(range.substring(slash + 1));
  }
}
