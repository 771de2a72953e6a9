package dev.trivet.upgrade;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.trivet.upgrade.SampleData.EXTENT_BYTES;
import static dev.trivet.upgrade.SampleData.INLINE_BYTES;
import static dev.trivet.upgrade.SampleData.content;
import static dev.trivet.upgrade.VolumeSession.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.SnapshotSchedules;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * What version 0.2.0 can store beyond {@link SampleData}: snapshots, clones, extended attributes,
 * holes, shared volumes, the trash, object versions, multipart objects and access keys. The
 * fixtures hold what {@link #write} wrote, so the values here must not change.
 */
final class LevelTwoData {
  private static final String VOLUME = "layers";
  private static final String BUCKET = "versions";
  private static final long SESSION = 7003;
  private static final int HOLE_BYTES = 4_096;
  private static final ByteString ORIGINAL = content("original", EXTENT_BYTES);
  private static final ByteString XATTR = copyFromUtf8("user.sample");

  private LevelTwoData() {}

  static void write(List<String> endpoints) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      writeVolumes(root);
      writeObjects(root);
      var _ = root.access().createAccessKey("alice");
    }
  }

  /** Reads back what {@link #write} wrote, except the trash, which expires. */
  static void verify(List<String> endpoints) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      verifyVolumes(root);
      verifyObjects(root);
      assertThat(root.access().accessKeys("alice"))
          .extracting(AccessKey::getUser)
          .containsExactly("alice");
    }
  }

  private static void writeVolumes(TrivetClient root) {
    var _ = root.volumes().create(VOLUME, 0, Durability.DURABILITY_CLOSE, false);
    try (VolumeSession files = new VolumeSession(root, VOLUME, SESSION)) {
      long file = files.create(ROOT, "file", VolumeSession.FILE);
      files.write(file, 0, ORIGINAL);
      var _ = root.volumes().snapshots().create("first", List.of(VOLUME));
      long copy = files.create(ROOT, "copy", VolumeSession.FILE);
      files.apply(
          Operation.newBuilder()
              .setCopyRange(
                  CopyRange.newBuilder()
                      .setSourceInode(file)
                      .setTargetInode(copy)
                      .setLength(EXTENT_BYTES)));
      files.apply(
          Operation.newBuilder()
              .setPunchHole(PunchHole.newBuilder().setInode(file).setLength(HOLE_BYTES)));
      files.apply(
          Operation.newBuilder()
              .setSetXattr(SetXattr.newBuilder().setInode(file).setName(XATTR).setValue(XATTR)));
    }
    var _ = root.volumes().clone(VOLUME + "@first", "clone");
    var _ =
        root.volumes()
            .create(
                CreateVolumeRequest.newBuilder()
                    .setName("shared")
                    .setShared(true)
                    .setSnapshotSchedule(SnapshotSchedules.parse("weekly=2"))
                    .build());
    var _ = root.volumes().create("removed", 0, false);
    root.volumes().delete("removed");
  }

  private static void verifyVolumes(TrivetClient root) {
    assertThat(root.volumes().list())
        .extracting(VolumeRecord::getName)
        .filteredOn(name ->
            !List.of(
                    Load.NAME,
                    LevelSixData.VOLUME,
                    LevelSevenData.VOLUME,
                    LevelEightData.VOLUME,
                    LevelTenData.UNSAVED)
                .contains(name))
        .containsExactlyInAnyOrder(SampleData.VOLUME, VOLUME, "clone", "shared");
    assertThat(root.volumes().get(VOLUME).getDurability()).isEqualTo(Durability.DURABILITY_CLOSE);
    assertThat(root.volumes().get(VOLUME).getOwner()).isEqualTo("root");
    assertThat(root.volumes().get("shared").getShared()).isTrue();
    assertThat(root.volumes().snapshots().list(VOLUME))
        .extracting(VolumeSnapshot::getName)
        .containsExactly("first");
    try (VolumeSession files = new VolumeSession(root, VOLUME, SESSION)) {
      assertThat(files.read(ROOT, "copy")).isEqualTo(ORIGINAL);
      assertThat(files.read(ROOT, "file"))
          .isEqualTo(
              ByteString.copyFrom(new byte[HOLE_BYTES]).concat(ORIGINAL.substring(HOLE_BYTES)));
      assertThat(files.xattrs(files.lookup(ROOT, "file").getInode()))
          .extracting(Xattr::getName, Xattr::getValue)
          .containsExactly(tuple(XATTR, XATTR));
    }
    for (String earlier : List.of(VOLUME + "@first", "clone")) {
      try (VolumeSession files = new VolumeSession(root, earlier, SESSION)) {
        assertThat(files.list(ROOT)).containsOnlyKeys("file");
        assertThat(files.read(ROOT, "file")).isEqualTo(ORIGINAL);
      }
    }
  }

  private static void writeObjects(TrivetClient root) throws IOException {
    root.blobs().createBucket(BUCKET);
    root.blobs()
        .updateBucket(
            UpdateBucket.newBuilder().setBucket(BUCKET).setVersioning(Versioning.ENABLED).build());
    SampleData.putBlob(root, BUCKET, "changed", EXTENT_BYTES);
    SampleData.putBlob(root, BUCKET, "changed", INLINE_BYTES);
    UploadName upload =
        root.blobs()
            .uploads()
            .create(CreateUpload.newBuilder().setBucket(BUCKET).setKey("multipart").build());
    Part part = root.blobs().uploads().putPart(upload, 1, ORIGINAL::newInput);
    var _ = root.blobs().uploads().complete(upload, List.of(part));
  }

  private static void verifyObjects(TrivetClient root) throws IOException {
    List<ObjectName> versions = new ArrayList<>();
    root.blobs()
        .forEachVersion(
            BUCKET,
            "",
            version ->
                versions.add(
                    ObjectName.newBuilder()
                        .setBucket(BUCKET)
                        .setKey(version.getKey())
                        .setVersionId(Manifests.versionId(version.getManifest()))
                        .build()));
    List<ByteString> contents = new ArrayList<>();
    for (ObjectName version : versions) {
      ByteString.Output bytes = ByteString.newOutput();
      var _ = root.blobs().get(version, bytes);
      contents.add(bytes.toByteString());
    }
    assertThat(contents)
        .containsExactly(
            content("changed", INLINE_BYTES), content("changed", EXTENT_BYTES), ORIGINAL);
    assertThat(root.blobs().head(BUCKET, "multipart").getEtag()).endsWith("-1");
  }
}
