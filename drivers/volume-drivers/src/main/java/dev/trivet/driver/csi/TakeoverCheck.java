package dev.trivet.driver.csi;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.ResumableMount;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.resume.ResumeFile;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.VolumeRecord;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Throws {@link TrivetException} unless this driver's settings let it resume each mount of the
 * running one.
 */
record TakeoverCheck(TrivetClient client, DriverPaths paths, String holder) implements Runnable {
  @Override
  public void run() {
    try {
      List<VolumeRecord> volumes = client.volumes().list();
      List<Path> mounted = Mounts.below(paths.mounts());
      for (VolumeRecord volume : volumes) {
        ResumableMount.Place place = place(volume.getName());
        if (volume.getHoldersList().contains(holder)
            && Files.exists(place.file())
            && !mounted.contains(place.mountpoint())) {
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "volume " + volume.getName() + " is mounted below another --kubelet-dir");
        }
      }
      for (Path directory : mounted) {
        String volume = paths.mounts().relativize(directory).toString();
        if (Files.exists(place(volume).file())) {
          requireAccess(volume);
        }
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("failed to read the running driver's mounts: " + e, e);
    }
  }

  /** Access to the volume is not enough, because a session belongs to the user who opened it. */
  private void requireAccess(String volume) throws IOException {
    var _ = client.volumes().get(volume);
    try (ResumeFile file = ResumeFile.open(place(volume).file())) {
      var _ =
          VolumesGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(TrivetClient.DEADLINE)
              .lookup(
                  LookupRequest.newBuilder()
                      .setParent(InodeRules.ROOT)
                      .setName(ByteString.copyFromUtf8("any"))
                      .setSessionId(file.sessionId())
                      .build());
    } catch (StatusRuntimeException e) {
      TrivetException failure = StatusMapper.of(e, false);
      // A fenced mount has nothing to lose.
      if (failure.code() != ErrorCode.SESSION_EXPIRED && failure.code() != ErrorCode.NO_ENTRY) {
        throw failure;
      }
    }
  }

  private ResumableMount.Place place(String volume) {
    return new ResumableMount.Place(
        paths.mounts().resolve(volume), paths.stateDirectory().resolve(volume));
  }
}
