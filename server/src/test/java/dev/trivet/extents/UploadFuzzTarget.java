package dev.trivet.extents;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.proto.peer.ExtentReadRequest;
import dev.trivet.state.entry.ExtentId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A Jazzer target for the extent frames of the peer port, whose data frames are also those of the
 * client port. Each request is accepted or gets a known error. An extent exists only after an
 * accepted end, has exactly the accepted data, and no incomplete file outlives the connection.
 *
 * <p>A request in the input is a type (1 byte), a length (1 byte) and the payload. A negative type
 * stands for a data frame with a correct trailer, which the fuzzer would not find by itself.
 */
public final class UploadFuzzTarget {
  private static final Set<ErrorCode> REJECTIONS =
      Set.of(
          ErrorCode.BAD_DIGEST,
          ErrorCode.INVALID_ARGUMENT,
          ErrorCode.UNREADABLE_REQUEST,
          ErrorCode.UNIMPLEMENTED,
          ErrorCode.INVALID_RANGE,
          ErrorCode.EXTENT_UNAVAILABLE);

  private static @Nullable LocalExtents shared;

  private final LocalExtents local;
  private final FrameService.Requests connection;
  private final Set<ExtentId> begun = new HashSet<>();
  private final Map<ExtentId, ByteString> ended = new HashMap<>();
  private @Nullable ExtentId open;
  private ByteString accepted = ByteString.EMPTY;

  private UploadFuzzTarget(LocalExtents local) {
    this.local = local;
    this.connection = new ExtentService(local).newConnection();
  }

  public static List<byte[]> seeds() {
    ByteString id = new ExtentId(1, 2).toByteString();
    ByteArrayOutputStream seed = new ByteArrayOutputStream();
    put(seed, ExtentFrames.BEGIN, ExtentHeader.newBuilder().setId(id).build().toByteArray());
    put(seed, ExtentFrames.DATA, RawFrames.data(0, 5));
    put(seed, -100, new byte[50]);
    put(seed, ExtentFrames.END, ExtentEnd.newBuilder().setSizeBytes(5005).build().toByteArray());
    put(
        seed,
        ExtentFrames.READ,
        ExtentReadRequest.newBuilder()
            .setId(id)
            .setOffset(3)
            .setLength(5000)
            .build()
            .toByteArray());
    return List.of(seed.toByteArray());
  }

  private static void put(ByteArrayOutputStream seed, int type, byte[] payload) {
    seed.write(type);
    seed.write(payload.length);
    seed.writeBytes(payload);
  }

  /** Writes below the working directory. */
  public static void fuzzerTestOneInput(byte[] input) throws IOException {
    if (shared == null) {
      shared = LocalExtents.open(Path.of("extents").toAbsolutePath());
    }
    var _ = check(shared, input);
  }

  /** Returns the number of extents that the input has completed. */
  static int check(LocalExtents local, byte[] input) throws IOException {
    UploadFuzzTarget target = new UploadFuzzTarget(local);
    target.run(ByteBuffer.wrap(input));
    return target.ended.size();
  }

  private void run(ByteBuffer input) throws IOException {
    while (input.remaining() >= 2) {
      int type = input.get();
      int length = Byte.toUnsignedInt(input.get());
      ByteString payload = ByteString.copyFrom(input, Math.min(length, input.remaining()));
      if (type < 0) {
        ByteString data = ByteString.copyFrom(Collections.nCopies(-type, payload));
        send(
            ExtentFrames.DATA,
            data.concat(
                ByteString.copyFrom(
                    ExtentFrames.trailer(accepted.size(), data.asReadOnlyByteBufferList()))));
      } else {
        send(type, payload);
      }
    }
    connection.close();
    for (ExtentId id : begun) {
      ByteString stored =
          local.isHere(id) ? ByteString.copyFrom(Bytes.read(local, id, 0, local.size(id))) : null;
      if (local.isArriving(id) || !Objects.equals(stored, ended.get(id))) {
        throw new AssertionError("extent " + id + " differs from the accepted frames");
      }
      local.delete(id);
    }
  }

  private void send(int type, ByteString payload) throws IOException {
    try {
      var _ = connection.handle(type, ByteBuffer.wrap(payload.toByteArray()), ByteBuffer::allocate);
    } catch (TrivetException e) {
      if (!REJECTIONS.contains(e.code())) {
        throw e;
      }
      open = null;
      return;
    }
    switch (type) {
      case ExtentFrames.BEGIN -> {
        open = ExtentId.of(ExtentHeader.parseFrom(payload).getId());
        begun.add(open);
        accepted = ByteString.EMPTY;
      }
      case ExtentFrames.DATA -> {
        requireNonNull(open, "data was accepted without an upload");
        int length = payload.asReadOnlyByteBuffer().slice().getInt(payload.size() - Integer.BYTES);
        accepted = accepted.concat(payload.substring(0, length));
      }
      case ExtentFrames.END -> {
        ended.put(requireNonNull(open, "an end was accepted without an upload"), accepted);
        open = null;
      }
      default -> {}
    }
  }
}
