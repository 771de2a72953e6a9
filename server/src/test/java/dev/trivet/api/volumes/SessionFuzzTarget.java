package dev.trivet.api.volumes;

import com.google.protobuf.Message;
import dev.trivet.api.volumes.ScriptedSession.Frame;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A Jazzer target. Whatever frames a session's connection gets, the node has no internal error,
 * responds only to what was asked, and afterwards has all its memory back.
 *
 * <p>In the input, a frame is its type, its number, the length of its message, and the message. The
 * first three take a byte each. The length 255 stands for a full part, and 254 for no payload.
 */
public final class SessionFuzzTarget {
  private static final int FULL_PART = 255;
  private static final int NO_PAYLOAD = 254;

  /** The errors that end a connection. */
  private static final Set<ErrorCode> FATAL =
      Set.of(ErrorCode.UNREADABLE_REQUEST, ErrorCode.REQUEST_TOO_LARGE);

  private SessionFuzzTarget() {}

  public static List<byte[]> seeds() {
    int mutate = SessionFrames.typeOf(VolumesGrpc.getMutateMethod());
    int locks = SessionFrames.typeOf(MountSessionsGrpc.getRequestLocksMethod());
    int read = SessionFrames.typeOf(SharedMountsGrpc.getReadSharedMethod());
    int update = SessionFrames.typeOf(SharedMountsGrpc.getUpdateMountMethod());
    String file = "operations { make_node { parent: 1 name: 'f' mode: 0100644 } }";
    String write = "operations { write { inode: 2 slices { length: 1 inline: 'x' } } }";
    String lock = "inode: 2 ranges { end: 9 is_exclusive: true }";
    String first = "epoch { index: 3 term: 1 } sequence: 1 report { first_sequence: 1 %s }";
    String wait = "epoch { index: 3 term: 1 } sequence: 2 update { %s awaited { end: 9 } }";

    ByteArrayOutputStream seed = new ByteArrayOutputStream();
    add(seed, SessionFrames.SUBSCRIBE, "session_id: 1", FollowChangesRequest.class);
    add(seed, mutate, "session_id: 1 sequence: 1 " + file, MutateRequest.class);
    add(seed, mutate, "session_id: 1 sequence: 2 follows: 1 " + write, MutateRequest.class);
    add(seed, locks, "session_id: 1 " + first.formatted(""), LocksRequest.class);
    add(seed, locks, "session_id: 2 " + first.formatted(""), LocksRequest.class);
    add(seed, locks, "session_id: 2 " + wait.formatted(lock), LocksRequest.class);
    add(seed, locks, "session_id: 1 " + wait.formatted(lock), LocksRequest.class);
    add(seed, read, "session_id: 1 inode: 2 min_index: 1", ReadSharedRequest.class);
    add(seed, update, "session_id: 2 acknowledged: 1 lock_holders: 1", MountUpdate.class);
    seed.writeBytes(new byte[] {SessionFrames.ACKNOWLEDGE, 2, 0});
    byte[] parts = {SessionFrames.PART, 1, (byte) FULL_PART, (byte) mutate, 1, 0};
    return List.of(seed.toByteArray(), parts);
  }

  private static void add(
      ByteArrayOutputStream seed, int type, String text, Class<? extends Message> request) {
    byte[] message = ScriptedSession.parse(text, request).toByteArray();
    seed.writeBytes(new byte[] {(byte) type, (byte) seed.size(), (byte) message.length});
    seed.writeBytes(message);
  }

  public static void fuzzerTestOneInput(byte[] input) {
    var _ = check(input);
  }

  /** Returns the node's responses. */
  static List<MessageReader.Message> check(byte[] input) {
    List<Frame> frames = framesOf(ByteBuffer.wrap(input));
    try (ScriptedSession session = new ScriptedSession()) {
      try {
        session.serve(frames);
      } catch (TrivetException e) {
        if (!FATAL.contains(e.code())) {
          throw e;
        }
      }
      session.responses.forEach(response -> checkResponse(frames, response));
      // Polls and reads may still be waiting.
      for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
          session.usedBytes() != 0;
          LockSupport.parkNanos(100_000)) {
        if (System.nanoTime() - end > 0) {
          throw new AssertionError(session.usedBytes() + " bytes were not released");
        }
      }
      return session.responses;
    }
  }

  private static List<Frame> framesOf(ByteBuffer input) {
    List<Frame> frames = new ArrayList<>();
    while (input.remaining() >= 3) {
      int type = Byte.toUnsignedInt(input.get());
      long number = input.get();
      int length = Byte.toUnsignedInt(input.get());
      byte[] message =
          new byte
              [length == FULL_PART
                  ? SessionFrames.PART_BYTES
                  : Math.min(length, input.remaining())];
      if (length < NO_PAYLOAD) {
        input.get(message);
      }
      ByteBuffer payload = ByteBuffer.allocate(Long.BYTES + message.length);
      payload.putLong(number).put(message).flip();
      frames.add(new Frame(type, length == NO_PAYLOAD ? payload.limit(0) : payload));
    }
    return frames;
  }

  private static void checkResponse(List<Frame> frames, MessageReader.Message response) {
    if (frames.stream()
        .map(Frame::payload)
        .noneMatch(payload -> payload.hasRemaining() && payload.getLong(0) == response.number())) {
      throw new AssertionError("no request has the number " + response.number());
    }
    if (response.type() == SessionFrames.FAILURE) {
      TrivetException error = Frames.decodeError(response.body().asReadOnlyByteBuffer());
      if (error.code() == ErrorCode.INTERNAL) {
        throw new AssertionError(error);
      }
    }
  }
}
