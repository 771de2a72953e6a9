package dev.trivet.cli.admin;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.Quantities;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.ClusterSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "set",
    description = "Change a replicated setting. Without arguments, print all of them.",
    footer = {
      "storage-access   owner (default): volumes and buckets need their owner or a",
      "                 role. open: every user may use all of them.",
      "trash-retention  How long removed volumes are kept, as 24h (default) or 7d.",
      "                 0 destroys them at once.",
      "heal-after       How long a member may be unreachable before others take over its",
      "                 data and vote, as 30m (default). 0 means never.",
      "move-rate        Bytes per second that each member receives when data moves, as",
      "                 32m (default). 0 means no limit.",
      "The last two apply, and are listed, after 'trivet cluster add --storage'.",
      "Example: trivet cluster set trash-retention 7d"
    })
final class ClusterSetCommand extends ClientAction {
  private static final long MIB = 1 << 20;

  @Parameters(index = "0", arity = "0..1", paramLabel = "NAME", description = "The setting.")
  private String name = "";

  @Parameters(index = "1", arity = "0..1", paramLabel = "VALUE", description = "Its new value.")
  private String value = "";

  @Override
  protected void run() {
    ClusterSettings change = name.isEmpty() ? null : change();
    TrivetClient client = client();
    boolean hasLayout = client.cluster().requireSupported().hasLayout();
    ClusterSettings all =
        change == null ? client.settings().get() : client.settings().change(change);
    List<String> lines = new ArrayList<>();
    lines.add("storage-access " + (all.getIsStorageOpen() ? "open" : "owner"));
    lines.add("trash-retention " + duration(all.getTrashRetentionMillis()));
    boolean isAboutMoves =
        change != null && (change.hasHealAfterMillis() || change.hasMoveBytesPerSecond());
    if (isAboutMoves || hasLayout) {
      long rate = all.getMoveBytesPerSecond();
      lines.add("heal-after " + duration(all.getHealAfterMillis()));
      lines.add(
          "move-rate " + (rate > 0 && rate % MIB == 0 ? rate / MIB + "m" : Long.toString(rate)));
    }
    output.show(() -> all, () -> lines, () -> lines.forEach(output::line));
  }

  private static String duration(long millis) {
    if (millis % 3_600_000 == 0) {
      return millis / 3_600_000 + "h";
    }
    return millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms";
  }

  private ClusterSettings change() {
    ClusterSettings.Builder change = ClusterSettings.newBuilder();
    switch (name.strip()) {
      case "storage-access" -> change.setIsStorageOpen(isOpen());
      case "trash-retention" ->
          change.setTrashRetentionMillis(
              Quantities.durationWithUnit("trash-retention", value).toMillis());
      case "heal-after" ->
          change.setHealAfterMillis(Quantities.durationWithUnit("heal-after", value).toMillis());
      case "move-rate" ->
          change.setMoveBytesPerSecond(Quantities.rate("move-rate", value, output::hint));
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "unknown setting '"
                  + name
                  + "'; the settings are storage-access, trash-retention, heal-after and move-rate");
    }
    return change.build();
  }

  private boolean isOpen() {
    return switch (value.strip().toLowerCase(Locale.ROOT)) {
      case "open" -> true;
      case "owner" -> false;
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "storage-access must be 'owner' or 'open', not '" + value + "'");
    };
  }
}
