package dev.trivet.node;

import dev.trivet.Ports;
import dev.trivet.node.bootstrap.InitialMember;
import java.util.ArrayList;
import java.util.List;

/** Member lists for tests that start each node themselves. */
final class InitialMembers {
  private InitialMembers() {}

  static List<InitialMember> threeOnFreePorts() {
    List<Integer> ports = Ports.free(9);
    List<InitialMember> founders = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      String host = "127.0.0.1:";
      founders.add(
          new InitialMember(
              "n" + (i + 1),
              new InitialMember.Addresses(
                  host + ports.get(3 * i),
                  host + ports.get(3 * i + 1),
                  host + ports.get(3 * i + 2))));
    }
    return founders;
  }
}
