package dev.trivet.installer.copy;

import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.errors.ErrorCode;
import java.util.List;
import java.util.stream.Stream;

/** Gives the objects of a stack their names in its copy. Different names stay different. */
record CopyNames(String stack, String copy) {
  /** Swarm's limit for a service or a network. */
  private static final int MAX_CHARS = 63;

  /** For a service, a network, a config or a secret. */
  String of(String name) {
    String renamed = ofVolume(name, name);
    if (renamed.length() > MAX_CHARS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the copy's name %s has more than the %d characters that swarm allows"
              .formatted(renamed, MAX_CHARS));
    }
    return renamed;
  }

  /** A mount's source may be a template, and must then lead to the new names of all its volumes. */
  String ofVolume(String source, String name) {
    boolean hasPrefix = source.startsWith(stack + "_") || source.startsWith(stack + "-");
    return hasPrefix && !source.startsWith(stack + "__")
        ? copy + name.substring(stack.length())
        : copy + "__" + name;
  }

  /** The name in the copy of a service that a user has named with or without its stack. */
  String service(String given, List<ServiceSpec> services) {
    List<String> names = services.stream().map(ServiceSpec::name).toList();
    return Stream.of(copy + "_" + given, ofVolume(given, given), given)
        .filter(names::contains)
        .findFirst()
        .orElseThrow(() ->
            ErrorCode.INVALID_ARGUMENT.exception("%s has no service '%s'".formatted(stack, given)));
  }
}
