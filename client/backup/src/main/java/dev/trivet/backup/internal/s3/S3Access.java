package dev.trivet.backup.internal.s3;

import java.net.URI;

/** An S3 server, and the key for it. */
public interface S3Access {
  URI uri();

  String region();

  String accessKeyId();

  String secretKey();
}
