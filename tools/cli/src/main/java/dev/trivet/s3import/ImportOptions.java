package dev.trivet.s3import;

/**
 * How to import.
 *
 * @param parallel the number of keys that are copied at a time
 * @param pageSize the most entries that a listing of the source requests at a time
 * @param deletes remove what an earlier import copied and the source no longer has
 * @param onlyCurrent leave out old versions
 * @param isQuick do not compare the tags and locks of versions that were copied earlier
 * @param ignoresEtags verify all content by reading it twice
 * @param allowsPublic the copy may be public although the source is not known to be
 */
public record ImportOptions(
    int parallel,
    int pageSize,
    boolean deletes,
    boolean onlyCurrent,
    boolean isQuick,
    boolean ignoresEtags,
    boolean isDryRun,
    boolean allowsPublic) {}
