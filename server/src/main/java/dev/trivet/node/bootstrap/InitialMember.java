package dev.trivet.node.bootstrap;

import dev.trivet.peer.Member;
import java.util.ArrayList;
import java.util.List;

/** A member named by {@code --initial-cluster}. Its incarnation is known only once it responds. */
public record InitialMember(String name, Addresses addresses) {
  /** Addresses of a node's three ports, each host:port. */
  public record Addresses(String raft, String peer, String client) {
    public Addresses {
      requireHostAndPort("raft", raft);
      requireHostAndPort("peer", peer);
      requireHostAndPort("client", client);
    }

    private static void requireHostAndPort(String port, String address) {
      int colon = address.lastIndexOf(':');
      if (colon < 1
          || !address.substring(colon + 1).matches("[0-9]{1,5}")
          || Integer.parseInt(address.substring(colon + 1)) > 65_535) {
        throw new IllegalArgumentException(
            "the %1$s address (--%1$s, serve.%1$s) must be host:port: got '%2$s'"
                .formatted(port, address));
      }
    }
  }

  /**
   * Parses the initial cluster: {@code NAME=RAFT/PEER/CLIENT,...}, each address host:port.
   *
   * @throws IllegalArgumentException with the part that could not be read
   */
  public static List<InitialMember> parseAll(String text) {
    List<InitialMember> founders = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      int equals = part.indexOf('=');
      List<String> addresses =
          equals < 1 ? List.of() : List.of(part.substring(equals + 1).split("/", -1));
      if (addresses.size() != 3) {
        throw new IllegalArgumentException(
            "an initial member must be NAME=RAFT/PEER/CLIENT, with three HOST:PORT addresses; got '"
                + part
                + "'");
      }
      founders.add(
          new InitialMember(
              part.substring(0, equals).strip(),
              new Addresses(
                  addresses.get(0).strip(), addresses.get(1).strip(), addresses.get(2).strip())));
    }
    return founders;
  }

  Member as(String incarnation) {
    return new Member(
        name,
        incarnation,
        addresses.raft(),
        addresses.peer(),
        addresses.client(),
        Member.Role.VOTER);
  }
}
