package dev.trivet.transfer;

import static java.util.Objects.requireNonNull;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import dev.trivet.client.BlobSource;
import dev.trivet.client.Blobs;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.TransferStep;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Stores a file or a stream as one blob: with a single put if it fits in one part, otherwise in
 * parts, which have no overall time limit. Either way the blob has the content's SHA-256. Used
 * once, by one thread.
 */
public final class FileUpload {
  public static final int DEFAULT_PART_BYTES = 64 << 20;

  private static final int CHUNK_BYTES = 256 << 10;
  private static final int PARALLEL_PARTS = 4;

  /**
   * After these errors a single put may still succeed: the quota has no room for the parts beside
   * the blob that they replace, or another process has ended the upload.
   */
  private static final Set<ErrorCode> ONLY_OF_PARTS =
      Set.of(ErrorCode.BUCKET_QUOTA_EXCEEDED, ErrorCode.UPLOAD_NOT_FOUND);

  private final Blobs blobs;
  private final PutBlobHeader header;
  private final long partBytes;
  private int partsInFlight = 1;
  private final List<Part> parts = new ArrayList<>();

  /** Covers the bytes of {@code parts} between calls of {@link #addPart}. */
  private MessageDigest sha256 = Digests.sha256();

  /**
   * @param header the bucket, the key and the content type
   */
  public FileUpload(Blobs blobs, PutBlobHeader header, long partBytes) {
    this.blobs = blobs;
    this.header = header;
    this.partBytes = partBytes;
  }

  /** Sends several parts of a file at once, for a command that has no other upload. */
  public FileUpload inParallel() {
    partsInFlight = PARALLEL_PARTS;
    return this;
  }

  /**
   * Stores a regular file, without sending the parts that an interrupted upload of it has stored.
   *
   * @param observer wraps every range that is read, to show progress
   */
  public Manifest put(Path file, UnaryOperator<BlobSource> observer) throws IOException {
    if (Files.size(file) > partBytes) {
      try {
        return putInParts(file, observer);
      } catch (TrivetException e) {
        if (!ONLY_OF_PARTS.contains(e.code())) {
          throw e;
        }
      }
    }
    return blobs.put(header, observer.apply(() -> Files.newInputStream(file)));
  }

  /** Stores a stream that can be read only once. At most two parts of it are in memory. */
  public Manifest put(InputStream content) throws IOException {
    ByteString part = readPart(content);
    if (part.size() < streamPartBytes()) {
      return blobs.put(header, part::newInput);
    }
    ResumableUpload upload;
    try {
      upload = open(UUID.randomUUID().toString());
    } catch (TrivetException e) {
      if (!ONLY_OF_PARTS.contains(e.code())) {
        throw e;
      }
      return blobs.put(header, new SequenceInputStream(part.newInput(), content));
    }
    try {
      for (; !part.isEmpty(); part = readPart(content)) {
        addPart(upload, part::newInput);
      }
      return complete(upload);
    } catch (IOException | TrivetException e) {
      upload.abortAfter(e);
      throw e;
    }
  }

  private Manifest putInParts(Path file, UnaryOperator<BlobSource> observer) throws IOException {
    // One descriptor serves all parts, so that a rename cannot mix two files.
    try (FileChannel channel = FileChannel.open(file)) {
      long size = channel.size();
      ResumableUpload upload =
          open(
              List.of(
                      file.toRealPath(),
                      size,
                      Files.getLastModifiedTime(file),
                      partBytes,
                      header.getContentType())
                  .toString());
      try {
        putParts(upload, channel, ResumableUpload.partSizes(size, partBytes), observer);
        return complete(upload);
      } catch (UncheckedIOException e) {
        IOException failure = requireNonNull(e.getCause());
        if (failure instanceof ChangedException) {
          upload.abortAfter(failure);
        }
        throw failure;
      } catch (TrivetException e) {
        if (e.code() == ErrorCode.NO_SPACE || e.code() == ErrorCode.BUCKET_QUOTA_EXCEEDED) {
          upload.abortAfter(e);
        }
        throw e;
      }
    }
  }

  /** The file differs between two reads. */
  private static final class ChangedException extends IOException {
    ChangedException() {
      super("it changed while it was read");
    }
  }

  /**
   * This thread reads each part for the digest, and another one again to send it. A checksum shows
   * that both got the same bytes.
   */
  private void putParts(
      ResumableUpload upload,
      FileChannel file,
      List<Long> sizes,
      UnaryOperator<BlobSource> observer)
      throws IOException {
    Part[] stored = new Part[sizes.size()];
    try (Workers workers = new Workers(partsInFlight)) {
      for (int i = 0; i < stored.length; i++) {
        int number = i + 1;
        long length = sizes.get(i);
        BlobSource range = range(file, i * sizes.getFirst(), length);
        CheckedInputStream hashed =
            new CheckedInputStream(new DigestInputStream(range.open(), sha256), new CRC32C());
        Part earlier = upload.earlier(number);
        if (earlier == null) {
          var _ = ByteStreams.exhaust(hashed);
        } else if (earlier.getEtag().equals(Digests.md5Hex(observer.apply(() -> hashed).open()))) {
          stored[i] = earlier;
          continue;
        }
        workers.submit(() ->
            stored[number - 1] =
                putChecked(
                    upload,
                    number,
                    observer.apply(range),
                    length,
                    hashed.getChecksum().getValue()));
      }
    }
    parts.addAll(List.of(stored));
  }

  private static Part putChecked(
      ResumableUpload upload, int number, BlobSource content, long length, long checksum) {
    CRC32C sent = new CRC32C();
    try {
      Part part =
          upload.put(
              number,
              () -> {
                sent.reset();
                return new CheckedInputStream(content.open(), sent);
              });
      if (part.getSizeBytes() != length || sent.getValue() != checksum) {
        throw new ChangedException();
      }
      return part;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ResumableUpload open(String identity) {
    CreateUpload.Builder request =
        CreateUpload.newBuilder().setBucket(header.getBucket()).setKey(header.getKey());
    request.getAttributesBuilder().setContentType(header.getContentType());
    return ResumableUpload.open(blobs, request.build(), identity);
  }

  private void addPart(ResumableUpload upload, BlobSource content) throws IOException {
    MessageDigest before = sha256;
    BlobSource hashed =
        () -> {
          sha256 = Digests.copy(before);
          return new DigestInputStream(content.open(), sha256);
        };
    parts.add(upload.put(parts.size() + 1, hashed));
  }

  private Manifest complete(ResumableUpload upload) {
    return upload.complete(
        parts, TransferStep.newBuilder().setSha256(ByteString.copyFrom(sha256.digest())));
  }

  private long streamPartBytes() {
    return Math.min(partBytes, DEFAULT_PART_BYTES);
  }

  private ByteString readPart(InputStream content) throws IOException {
    return ByteString.readFrom(ByteStreams.limit(content, streamPartBytes()), CHUNK_BYTES);
  }

  private static BlobSource range(FileChannel channel, long offset, long length) {
    return () ->
        new InputStream() {
          private long done;

          @Override
          public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
          }

          @Override
          public int read(byte[] bytes, int from, int count) throws IOException {
            int read =
                done == length
                    ? -1
                    : channel.read(
                        ByteBuffer.wrap(bytes, from, (int) Math.min(count, length - done)),
                        offset + done);
            done += Math.max(0, read);
            return read;
          }
        };
  }
}
