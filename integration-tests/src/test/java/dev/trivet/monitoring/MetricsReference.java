package dev.trivet.monitoring;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Builds the manual's list of metrics from the pages that nodes and drivers serve. */
final class MetricsReference {
  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

  private final SortedMap<String, String> meanings = new TreeMap<>();
  private final Map<String, Set<String>> labels = new HashMap<>();

  void add(String page) {
    Set<String> current = new TreeSet<>();
    for (String line : page.lines().toList()) {
      if (line.startsWith("# HELP ")) {
        String[] words = line.split(" ", 4);
        meanings.put(words[2], words[3]);
        current = labels.computeIfAbsent(words[2], _ -> new TreeSet<>());
      } else {
        current.addAll(LABEL.matcher(line).results().map(label -> label.group(1)).toList());
        current.remove("le");
      }
    }
  }

  Set<String> names() {
    return meanings.keySet();
  }

  String render() {
    StringBuilder page =
        new StringBuilder(
            """
            # Metrics

            <!-- Generated from running nodes by PrometheusIT. Do not edit. -->

            [Monitoring](monitoring.md#metrics) says where they are served. Labels are in braces.

            | Metric | Meaning |
            |---|---|
            """);
    meanings.forEach((name, meaning) -> {
      String names = String.join(",", labels.getOrDefault(name, Set.of()));
      page.append(
          "| `%s` | %s |\n".formatted(names.isEmpty() ? name : name + "{" + names + "}", meaning));
    });
    return page.toString();
  }
}
