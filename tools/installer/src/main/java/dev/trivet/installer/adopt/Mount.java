package dev.trivet.installer.adopt;

import dev.trivet.client.ByteSize;
import dev.trivet.docker.http.Json;
import java.nio.file.Path;
import java.util.List;

/**
 * An item of a service's {@code volumes}.
 *
 * @param source a path, a volume's key, or empty
 * @param options the long syntax, with what the other components do not cover
 */
record Mount(String type, String source, String target, boolean isReadOnly, Json options) {
  /** Compose 1 keeps the short syntax. */
  static Mount parse(Json item) {
    if (item.element().isJsonObject()) {
      return new Mount(
          item.text("type"),
          item.text("source"),
          normalize(item.text("target")),
          item.flag("read_only"),
          item);
    }
    String[] parts = item.text().split(":", 3);
    if (parts.length == 1) {
      return anonymous(parts[0]);
    }
    List<String> flags = parts.length == 3 ? List.of(parts[2].split(",", -1)) : List.of();
    Json options = Json.object();
    if (flags.contains("nocopy")) {
      options.child("volume").put("nocopy", true);
    }
    flags.stream()
        .filter(flag -> flag.matches("r?(shared|slave|private)"))
        .forEach(flag -> options.child("bind").put("propagation", flag));
    return new Mount(
        parts[0].startsWith("/") ? "bind" : "volume",
        parts[0],
        normalize(parts[1]),
        flags.contains("ro"),
        options);
  }

  static Mount anonymous(String target) {
    return new Mount("volume", "", normalize(target), false, Json.object());
  }

  static String normalize(String path) {
    return Path.of(path).normalize().toString();
  }

  /** This mount with another source, in the short syntax if that can say it all. */
  Json from(String otherType, String otherSource, boolean skipsImageFiles) {
    boolean isBind = otherType.equals("bind");
    boolean isNoCopy = !isBind && (skipsImageFiles || options.flag("volume", "nocopy"));
    String propagation = isBind ? options.text("bind", "propagation") : "";
    // The short syntax takes a single letter for a drive of Windows.
    if (!isNoCopy
        && propagation.isEmpty()
        && (isBind || otherSource.length() > 1)
        && !(otherSource + target).contains(":")) {
      return Json.of(otherSource + ":" + target + (isReadOnly ? ":ro" : ""));
    }
    Json item = Json.object().put("type", otherType);
    if (!otherSource.isEmpty()) {
      item.put("source", otherSource);
    }
    item.put("target", target);
    if (isReadOnly) {
      item.put("read_only", true);
    }
    if (isNoCopy) {
      item.child("volume").put("nocopy", true);
    }
    if (!propagation.isEmpty()) {
      item.child("bind").put("propagation", propagation);
    }
    return item;
  }

  /** Without a size if that is empty. */
  static Json tmpfs(String target, String size) {
    Json item = Json.object().put("type", "tmpfs").put("target", target);
    if (!size.isEmpty()) {
      item.child("tmpfs").put("size", ByteSize.parse(size));
    }
    return item;
  }
}
