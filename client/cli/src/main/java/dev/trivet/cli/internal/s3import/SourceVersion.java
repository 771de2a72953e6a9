package dev.trivet.cli.internal.s3import;

import dev.trivet.proto.blobs.ImportSource;

/** A version or delete marker in the source's listing. Equal ids mean equal content. */
record SourceVersion(
    String key, ImportSource id, long sizeBytes, boolean isDeleteMarker, boolean isLatest) {}
