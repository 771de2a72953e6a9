package dev.trivet.files.cache;

import java.util.List;

/**
 * Consecutive names of a directory, in byte order.
 *
 * @param names empty only in a last page
 * @param isLast whether no name followed them when they were read
 */
public record NamePage(List<DirectoryName> names, boolean isLast) {
  public static final NamePage END = new NamePage(List.of(), true);
}
