package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.StackOptions;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * What version 0.7.0 can store beyond {@link LevelEightData}: a volume and a bucket that skip
 * backups, a stack's options, and an access key that expires and is for one bucket. Its tokens are
 * hashed. The fixtures hold these values, so they must not change.
 */
final class LevelTenData {
  /** The name of the volume and of the bucket. */
  static final String UNSAVED = "unsaved";

  private static final Duration KEY_LIFETIME = Duration.ofDays(36_000);
  private static final StackOptions OPTIONS =
      StackOptions.newBuilder()
          .setStack("blog")
          .addOptions(StackOptions.Option.newBuilder().setName("backup").setValue("false"))
          .build();

  private LevelTenData() {}

  static void write(List<String> endpoints) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      var _ =
          root.volumes()
              .create(
                  CreateVolumeRequest.newBuilder().setName(UNSAVED).setSkipsBackups(true).build());
      var _ =
          root.volumes()
              .update(UpdateVolume.newBuilder().setName(UNSAVED).setStackOptions(OPTIONS).build());
      root.blobs().createBucket(UNSAVED);
      root.blobs()
          .updateBucket(UpdateBucket.newBuilder().setBucket(UNSAVED).setSkipsBackups(true).build());
      SampleData.putBlob(root, UNSAVED, "blob", SampleData.INLINE_BYTES);
      var _ =
          root.access()
              .createAccessKey(
                  CreateAccessKeyRequest.newBuilder()
                      .setUser("root")
                      .setBucket(SampleData.BUCKET)
                      .setLifetimeMillis(KEY_LIFETIME.toMillis())
                      .build());
    }
  }

  static void verify(List<String> endpoints) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      VolumeRecord volume = root.volumes().get(UNSAVED);
      assertThat(volume.getSkipsBackups()).isTrue();
      assertThat(volume.getStackOptionsList()).containsExactly(OPTIONS);
      assertThat(root.blobs().bucket(UNSAVED).getSkipsBackups()).isTrue();
      var _ = SampleData.verifyBlob(root, UNSAVED, "blob", SampleData.INLINE_BYTES);
      verifyAccessKey(root);
    }
  }

  static void verifyRestored(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints)) {
      assertThat(root.volumes().list()).map(VolumeRecord::getName).doesNotContain(UNSAVED);
      assertThat(root.blobs().buckets()).map(BucketRecord::getName).doesNotContain(UNSAVED);
      verifyAccessKey(root);
    }
  }

  private static void verifyAccessKey(TrivetClient root) {
    assertThat(root.access().accessKeys("root"))
        .singleElement()
        .satisfies(key -> {
          assertThat(key.getBucket()).isEqualTo(SampleData.BUCKET);
          assertThat(key.getExpiresMillis() - key.getCreatedMillis())
              .isEqualTo(KEY_LIFETIME.toMillis());
        });
  }
}
