package dev.trivet.frames;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.api.port.PortServices;
import dev.trivet.client.internal.frames.NearestUploads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.frames.FrameService;
import io.grpc.Attributes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client's uploads to a node that fails. */
@Tag("system")
final class NearestUploadsTest extends FramePorts implements FrameService, FrameService.Requests {
  private final CountDownLatch resumed = new CountDownLatch(1);
  private volatile boolean isHanging;
  private volatile Runnable onData = () -> {};

  NearestUploadsTest() {
    super(false);
  }

  @Test
  void aNodeThatHangsIsLeftLongBeforeTheTimeout() throws IOException {
    NearestUploads uploads = connect();
    onData =
        () -> {
          isHanging = true;
          Uninterruptibles.awaitUninterruptibly(resumed);
        };

    try {
      assertUploadFails(ErrorCode.UNREACHABLE, uploads);
    } finally {
      resumed.countDown();
    }
  }

  @Test
  void aRejectionInTheMiddleIsReportedAndDoesNotAffectTheNextUpload() throws Exception {
    NearestUploads uploads = connect();
    onData =
        () -> {
          throw ErrorCode.NO_SPACE.exception();
        };

    assertUploadFails(ErrorCode.NO_SPACE, uploads);

    onData = () -> {};
    await().until(() -> uploads.upload(1, List.of(bytes(1)), TIMEOUT) != null);
  }

  private NearestUploads connect() throws IOException {
    start("127.0.0.1", new PortServices(List.of(), List.of(), Map.of(), Map.of()).withFrames(this));
    NearestUploads uploads = frames(builder("root")).uploads();
    await().ignoreExceptions().until(() -> uploads.upload(1, List.of(bytes(1)), TIMEOUT) != null);
    return uploads;
  }

  private static void assertUploadFails(ErrorCode code, NearestUploads uploads) {
    assertThatThrownBy(() -> uploads.upload(1, List.of(bytes(4 << 20)), Duration.ofHours(1)))
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Override
  public String identity() {
    return "n1@1";
  }

  @Override
  public Requests open(String token, Attributes connection) {
    if (isHanging) {
      Uninterruptibles.awaitUninterruptibly(resumed);
    }
    return this;
  }

  @Override
  public void authenticate() {}

  @Override
  public ByteBuffer handle(int type, ByteBuffer payload, Buffers buffers) {
    if (type == ExtentFrames.DATA) {
      onData.run();
    }
    return ByteBuffer.allocate(0);
  }
}
