package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.objects.Listings;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.objects.Versions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A bucket with versioning on a test node, and the versions that it must hold. */
final class TestBucket {
  final String name;

  /** Oldest first. */
  final List<Stored> versions = new ArrayList<>();

  private final TestVolume node;

  record Stored(String key, Manifest manifest, ByteString bytes) {}

  /** For a bucket that exists and is empty. */
  TestBucket(TestVolume node, String name) {
    this.node = node;
    this.name = name;
  }

  static TestBucket create(TestVolume node, String name) {
    TestBucket bucket = new TestBucket(node, name);
    var _ =
        bucket.apply(
            ObjectCommand.newBuilder()
                .setCreateBucket(NewBucket.newBuilder().setBucket(name).setObjectLock(true)));
    return bucket;
  }

  /** The model of a restored bucket, whose versions have new ids. */
  static TestBucket restored(TestVolume node, String name, List<Stored> saved) {
    TestBucket bucket = new TestBucket(node, name);
    ListRequest all = ListRequest.newBuilder().setBucket(name).build();
    List<ListedVersion> listed = node.read(rows -> Listings.versions(rows, all)).getObjectsList();
    List<Stored> expected =
        saved.reversed().stream().sorted(Comparator.comparing(Stored::key)).toList();
    assertThat(listed).hasSameSizeAs(expected);
    for (int i = 0; i < listed.size(); i++) {
      Stored old = expected.get(i);
      Manifest manifest =
          old.manifest().toBuilder().setVersion(listed.get(i).getManifest().getVersion()).build();
      bucket.versions.addFirst(new Stored(old.key(), manifest, old.bytes()));
    }
    return bucket;
  }

  void put(String key, ByteString bytes) {
    ObjectCommand.Builder command = ObjectCommand.newBuilder();
    command
        .getPutBuilder()
        .setBucket(name)
        .setKey(key)
        .getContentBuilder()
        .setMd5(ByteString.copyFrom(new byte[16]))
        .setSizeBytes(bytes.size())
        .setInline(bytes);
    versions.add(new Stored(key, apply(command).getManifest(), bytes));
  }

  void copy(String key, TestBucket from, Stored source) {
    ObjectCommand.Builder command = ObjectCommand.newBuilder();
    command
        .getCopyBuilder()
        .setBucket(name)
        .setKey(key)
        .getSourceBuilder()
        .setBucket(from.name)
        .setKey(source.key())
        .setVersionId(Manifests.versionId(source.manifest()));
    versions.add(new Stored(key, apply(command).getManifest(), source.bytes()));
  }

  void delete(Stored version) {
    ObjectCommand.Builder command = ObjectCommand.newBuilder();
    command
        .getDeleteBuilder()
        .setBucket(name)
        .addObjectsBuilder()
        .setKey(version.key())
        .setVersionId(Manifests.versionId(version.manifest()));
    assertThat(apply(command).getDeleted(0).getErrorCode()).isEmpty();
    versions.remove(version);
  }

  void deleteAll() {
    List.copyOf(versions).forEach(this::delete);
  }

  Slice location(Stored version) {
    return node.read(rows -> SmallObjects.of(name).require(rows, version.manifest()));
  }

  long sizeBytes() {
    return versions.stream().mapToLong(each -> each.bytes().size()).sum();
  }

  void assertMatchesModel() {
    for (Stored version : versions) {
      String id = Manifests.versionId(version.manifest());
      Manifest manifest = node.read(rows -> Versions.require(rows, name, version.key(), id));
      assertThat(manifest).isEqualTo(version.manifest());
      Slice slice = location(version);
      ExtentStorage.Sink check =
          bytes ->
              assertThat((Object) bytes)
                  .as("content of %s", version.key())
                  .isEqualTo(version.bytes());
      if (slice.hasExtent()) {
        node.extents.read(
            SliceCopier.extentOf(slice), slice.getExtent().getOffset(), slice.getLength(), check);
      } else {
        check.accept(slice.getInline());
      }
    }
    BucketRecord record = node.read(rows -> ObjectQueries.requireBucket(rows, name));
    assertThat(record.getSizeBytes() + record.getOldVersionBytes()).isEqualTo(sizeBytes());
  }

  private ObjectResult apply(ObjectCommand.Builder command) {
    Outcome outcome = node.apply(Command.newBuilder().setObject(command).build());
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome.getObject();
  }
}
