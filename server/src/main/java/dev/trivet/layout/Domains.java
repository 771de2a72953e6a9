package dev.trivet.layout;

import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.state.layout.Layout;
import java.util.HashMap;
import java.util.Map;

/**
 * The members' failure domains, each of which gets at most one copy of an extent and one vote. They
 * are the zones, unless there are fewer than three: then each member is its own.
 */
public final class Domains {
  private final Map<String, String> byName = new HashMap<>();

  Domains(Layout layout) {
    boolean usesZones = hasEnoughZones(layout);
    for (LayoutMember member : layout.members()) {
      byName.put(member.getName(), usesZones ? Layout.failureDomain(member) : member.getName());
    }
  }

  /** A member without a label counts as a zone. */
  public static boolean hasEnoughZones(Layout layout) {
    return layout.members().stream().map(Layout::failureDomain).distinct().count() >= Layout.COPIES;
  }

  String of(String name) {
    return byName.getOrDefault(name, "@" + name);
  }
}
