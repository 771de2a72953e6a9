package dev.trivet.state;

import static dev.trivet.state.ObjectMachine.BUCKET;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.Conditions;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.RemoveBucket;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.DropGarbage;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MoveSlices;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.state.VersionModel.Body;
import dev.trivet.state.VersionModel.OpenUpload;
import dev.trivet.state.VersionModel.Version;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.Listings;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Parts;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.objects.Uploads;
import dev.trivet.state.objects.Versions;
import dev.trivet.state.volumes.SliceMoves;
import dev.trivet.state.volumes.index.IndexAudit;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import dev.trivet.testing.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Seeded programs of puts, copies, deletions, multipart uploads and versioning changes, with
 * conditions and quotas, against {@link VersionModel}. Each reaches feature level 7 on its way,
 * packs small objects from then on, and ends by deleting everything.
 */
@Tag("system")
final class VersionModelTest {
  private static final int PROGRAMS = Math.max(12, Integer.getInteger("trivet.programs", 0) / 50);
  private static final int STEPS = 400;
  private static final long PART = Uploads.MIN_PART_BYTES;
  private static final List<String> KEYS =
      List.of("a", "a\0", "a\0/b", "a/", "a/b", "a/b/c", "a0", "\u00e4/x", "z");

  @TempDir Path directory;

  @Test
  void everyProgramMatchesTheModelAndLeavesNothingBehind() {
    Set<String> errors = new HashSet<>();
    for (long seed : Seeds.takeWithFixed(PROGRAMS)) {
      try (ObjectMachine machine = new ObjectMachine(directory.resolve("p" + seed))) {
        new Run(machine, seed, errors).run();
      }
    }

    assertThat(errors)
        .contains(
            "PRECONDITION_FAILED",
            "OBJECT_NOT_FOUND",
            "VERSION_IS_DELETE_MARKER",
            "PART_TOO_SMALL",
            "INVALID_PART",
            "BUCKET_QUOTA_EXCEEDED");
  }

  @Test
  void otherEntriesAndRestartsMakeTheSameState() {
    try (ObjectMachine machine = new ObjectMachine(directory.resolve("recorded"))) {
      Run run = new Run(machine, 0, new HashSet<>());
      run.play();

      new Program(machine.steps).assertSameState(directory, 0, 100);
    }
  }

  private static final class Run {
    private final ObjectMachine machine;
    private final long seed;
    private final Random random;
    private final Set<String> errors;
    private final VersionModel model = new VersionModel();
    private final Map<ByteString, ByteString> packs = new HashMap<>();

    Run(ObjectMachine machine, long seed, Set<String> errors) {
      this.machine = machine;
      this.seed = seed;
      this.random = new Random(seed);
      this.errors = errors;
    }

    void run() {
      try {
        play();
        deleteEverything();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ", after " + machine.steps.getLast(), e);
      }
    }

    void play() {
      MemoryStandby standby = new MemoryStandby(seed);
      machine.accept(ObjectMachine.createBucket(false));
      for (int step = 0; step < STEPS; step++) {
        machine.millis += random.nextInt(4) == 0 ? 600_000 : 0;
        switch (random.nextInt(20)) {
          case 0 -> configure(step);
          case 1, 2, 3, 4 -> put();
          case 5, 6 -> copy();
          case 7, 8 -> deleteKey();
          case 9, 10, 11 -> deleteVersion();
          case 12 -> compareReferences();
          default -> upload();
        }
        if (step % 50 == 49) {
          var _ = machine.read(standby::followOrAbandon);
        }
        if (step == STEPS - 1) {
          standby.promote();
        }
        if (step == STEPS / 4) {
          machine.accept(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
          machine.accept(
              Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
        } else if (step > STEPS / 4 && step % 8 == 0) {
          machine.accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(3)));
          pack();
        }
        compareListings();
        compareRead(pick(KEYS));
      }
    }

    /** Moves some small versions, packed or not, into a new pack. */
    private void pack() {
      MoveSlices.Builder command =
          MoveSlices.newBuilder()
              .setVolumeId(SmallObjects.of(BUCKET).volume())
              .setExtentId(new ExtentId(2, packs.size()).toByteString())
              .setUploadBeganMillis(machine.millis);
      ByteString bytes = ByteString.EMPTY;
      for (Manifest version : smallVersions()) {
        if (random.nextBoolean()) {
          Slice content = smallContent(version);
          command.addMoves(SliceMoves.moveOf(version.getVersion(), content));
          bytes = bytes.concat(bytesOf(content));
        }
      }
      packs.put(command.getExtentId(), bytes);
      machine.accept(Command.newBuilder().setMoveSlices(command));
    }

    private List<Manifest> smallVersions() {
      List<Manifest> found = new ArrayList<>();
      model.keys.forEach((key, versions) ->
          versions.stream()
              .filter(each -> each.body() != null)
              .map(each -> machine.read(rows -> Versions.require(rows, BUCKET, key, each.id())))
              .filter(Manifest::getIsInline)
              .forEach(found::add));
      return found;
    }

    private Slice smallContent(Manifest version) {
      return machine.read(rows -> SmallObjects.of(BUCKET).require(rows, version));
    }

    private ByteString bytesOf(Slice content) {
      int offset = (int) content.getExtent().getOffset();
      return packs
          .getOrDefault(content.getExtent().getExtentId(), content.getInline())
          .substring(offset, offset + (int) content.getLength());
    }

    private void configure(int step) {
      UpdateBucket.Builder update = UpdateBucket.newBuilder();
      if (step > STEPS / 8) {
        model.versioning = pick(List.of(Versioning.ENABLED, Versioning.SUSPENDED));
        update.setVersioning(model.versioning);
      }
      model.quota = random.nextInt(4) == 0 ? model.usedBytes() + random.nextInt(300) : 0;
      machine.accept(ObjectMachine.update(update.setQuotaBytes(model.quota)));
    }

    private void put() {
      String key = pick(KEYS);
      Content content =
          random.nextBoolean()
              ? machine.inline(
                  "%03d".formatted(machine.steps.size()).repeat(random.nextInt(9) * 100))
              : machine.content(100, 1 + random.nextInt(100));
      ObjectCommand.Builder command = ObjectMachine.put(key, content);
      String error = addCondition(command.getPutBuilder().getConditionsBuilder(), key);
      Body body = new Body(hex(content.getMd5()), content.getInline(), content.getPiecesList(), "");
      write(command, error, key, body);
    }

    private void copy() {
      String from = pick(KEYS);
      String key = pick(KEYS);
      if (!model.versions(from).isEmpty()) {
        Version source = pick(model.versions(from));
        ObjectCommand.Builder command = ObjectCommand.newBuilder();
        CopyObject.Builder copy = command.getCopyBuilder().setBucket(BUCKET).setKey(key);
        copy.setSource(ObjectMachine.name(from, source.id()));
        String error = addCondition(copy.getConditionsBuilder(), key);
        if (source.body() == null) {
          expect(command, "VERSION_IS_DELETE_MARKER");
        } else {
          write(command, error, key, source.body());
        }
      }
    }

    private void write(ObjectCommand.Builder command, String error, String key, Body body) {
      boolean isFull =
          error.isEmpty() && model.exceedsQuota(body.size() - model.replacedBytes(key));
      ObjectResult result = expect(command, isFull ? "BUCKET_QUOTA_EXCEEDED" : error);
      if (result.hasManifest()) {
        add(key, Manifests.versionId(result.getManifest()), body);
      }
    }

    private void add(String key, String id, @Nullable Body body) {
      assertThat(id.equals("null")).isEqualTo(model.versioning != Versioning.ENABLED);
      assertThat(model.add(key, id, body)).isEqualTo(id);
    }

    private void deleteKey() {
      String key = pick(KEYS);
      ObjectCommand.Builder command = ObjectMachine.delete(key, "");
      String error =
          addCondition(command.getDeleteBuilder().getObjectsBuilder(0).getConditionsBuilder(), key);
      ObjectResult result = expect(command, error);
      if (error.isEmpty() && model.versioning == Versioning.UNVERSIONED) {
        model.remove(key, "null");
      } else if (error.isEmpty()) {
        add(key, result.getDeleted(0).getVersionId(), null);
      }
    }

    private void deleteVersion() {
      String key = pick(KEYS);
      List<Version> from = model.versions(random.nextInt(5) == 0 ? pick(KEYS) : key);
      String id = from.isEmpty() ? "null" : pick(from).id();
      Version version = model.find(key, id);
      assertThat(expect(ObjectMachine.delete(key, id), "").getDeleted(0).getIsDeleteMarker())
          .isEqualTo(version != null && version.body() == null);
      model.remove(key, id);
    }

    private void upload() {
      if (model.uploads.size() < 1 + random.nextInt(3)) {
        model.uploads.add(new OpenUpload(machine.createUpload(pick(KEYS)), new TreeMap<>()));
        return;
      }
      OpenUpload upload = pick(model.uploads);
      int choice = random.nextInt(12);
      if (choice == 0) {
        machine.accept(ObjectCommand.newBuilder().setAbortUpload(upload.name()));
        model.uploads.remove(upload);
        expect(ObjectMachine.putPart(upload.name(), 1, machine.content(1)), "UPLOAD_NOT_FOUND");
      } else if (choice < 4 && !upload.parts().isEmpty()) {
        complete(upload);
      } else {
        putPart(upload);
      }
    }

    private void putPart(OpenUpload upload) {
      int number = 1 + random.nextInt(6);
      Content content = random.nextInt(6) == 0 ? machine.content(9) : machine.content(PART, 7);
      Body shared = model.current(pick(KEYS));
      if (shared != null && !shared.pieces().isEmpty() && random.nextBoolean()) {
        Piece piece = pick(shared.pieces());
        long skip = random.nextLong(piece.getLength());
        long length = piece.getLength() - skip;
        content =
            content.toBuilder()
                .addPieces(piece.toBuilder().setOffset(piece.getOffset() + skip).setLength(length))
                .setSizeBytes(content.getSizeBytes() + length)
                .build();
      }
      long replaced = upload.parts().getOrDefault(number, Part.getDefaultInstance()).getSizeBytes();
      boolean isFull = model.exceedsQuota(content.getSizeBytes() - replaced);
      expect(
          ObjectMachine.putPart(upload.name(), number, content),
          isFull ? "BUCKET_QUOTA_EXCEEDED" : "");
      if (!isFull) {
        Part.Builder part = Part.newBuilder().setNumber(number).setEtag(hex(content.getMd5()));
        part.setSizeBytes(content.getSizeBytes()).addAllPieces(content.getPiecesList());
        upload.parts().put(number, part.build());
      }
    }

    private void complete(OpenUpload upload) {
      String key = upload.name().getKey();
      List<Part> parts = new ArrayList<>(upload.parts().values());
      if (parts.size() > 1 && random.nextBoolean()) {
        parts.remove(random.nextInt(parts.size()));
      }
      ObjectCommand.Builder command = ObjectMachine.complete(upload.name(), parts);
      CompleteUpload.Builder complete = command.getCompleteUploadBuilder();
      String error = addCondition(complete.getConditionsBuilder(), key);
      if (random.nextInt(8) == 0) {
        complete.getPartsBuilder(0).setEtag("wrong");
        error = "INVALID_PART";
      } else if (parts.reversed().stream().skip(1).anyMatch(part -> part.getSizeBytes() < PART)) {
        error = "PART_TOO_SMALL";
      }
      Manifest stored = expect(command, error).getManifest();
      if (error.isEmpty()) {
        assertThat(stored.getEtag()).endsWith("-" + parts.size());
        assertThat(machine.accept(command).getManifest()).as("a retry").isEqualTo(stored);
        List<Piece> pieces = parts.stream().flatMap(part -> part.getPiecesList().stream()).toList();
        Body body =
            new Body(stored.getEtag(), ByteString.EMPTY, pieces, upload.name().getUploadId());
        model.uploads.remove(upload);
        add(key, Manifests.versionId(stored), body);
      }
    }

    /** Maybe sets a condition, and returns the error that it must cause. */
    private String addCondition(Conditions.Builder conditions, String key) {
      Body current = model.current(key);
      int choice = random.nextInt(8);
      if (choice > 2) {
        return "";
      }
      if (choice == 0) {
        conditions.addIfNoneMatch("*");
        return current == null ? "" : "PRECONDITION_FAILED";
      }
      Body seen = model.versions(key).isEmpty() ? null : pick(model.versions(key)).body();
      String etag = seen == null ? "other" : seen.etag();
      conditions.addIfMatch(etag);
      if (current == null) {
        return "OBJECT_NOT_FOUND";
      }
      return current.etag().equals(etag) ? "" : "PRECONDITION_FAILED";
    }

    private ObjectResult expect(ObjectCommand.Builder command, String error) {
      Outcome outcome = machine.apply(command);
      assertThat(ObjectMachine.error(outcome)).isEqualTo(error);
      errors.add(error);
      return outcome.getObject();
    }

    private void compareListings() {
      compareListing(Listings::objects, model.listVersions(true));
      compareListing(Listings::versions, model.listVersions(false));
      compareListing(Listings::uploads, model.listUploads());
      BucketRecord bucket = machine.bucket();
      assertThat(bucket.getSizeBytes() + bucket.getOldVersionBytes() + bucket.getUploadBytes())
          .isEqualTo(model.usedBytes());
      assertThat(bucket.getObjectCount()).isEqualTo(model.listVersions(true).size());
      assertThat(bucket.getObjectCount() + bucket.getOldVersionCount())
          .isEqualTo(model.listVersions(false).size());
      assertThat(bucket.getUploadCount()).isEqualTo(model.uploads.size());
    }

    /** Follows all pages of a random request. */
    private void compareListing(
        BiFunction<Rows, ListRequest, Listing> list, List<Map.Entry<String, String>> all) {
      String prefix = random.nextBoolean() ? "" : pick(KEYS);
      String after = random.nextBoolean() ? "" : pick(KEYS);
      String delimiter = pick(List.of("", "/", "\0", "/b"));
      List<Map.Entry<String, String>> wanted = new ArrayList<>();
      TreeSet<String> wantedPrefixes = new TreeSet<>();
      for (Map.Entry<String, String> entry : all) {
        String key = entry.getKey();
        int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
        String name = at < 0 ? key : key.substring(0, at + delimiter.length());
        if (key.startsWith(prefix) && name.compareTo(after) > 0) {
          var _ = at < 0 ? wanted.add(entry) : wantedPrefixes.add(name);
        }
      }

      List<Map.Entry<String, String>> found = new ArrayList<>();
      List<String> prefixes = new ArrayList<>();
      ListRequest.Builder request = ListRequest.newBuilder().setBucket(BUCKET).setPrefix(prefix);
      request.setAfterKey(after).setDelimiter(delimiter).setLimit(1 + random.nextInt(4));
      Listing page;
      do {
        page = machine.read(rows -> list.apply(rows, request.build()));
        List<Map.Entry<String, String>> lines = lines(page);
        int size = lines.size() + page.getCommonPrefixesCount();
        assertThat(size).isBetween(page.getMore() ? request.getLimit() : 0, request.getLimit());
        found.addAll(lines);
        prefixes.addAll(page.getCommonPrefixesList());
        request.setAfterKey(page.getNextKey()).setAfterId(page.getNextId());
      } while (page.getMore() && found.size() + prefixes.size() <= all.size());
      assertThat(found).isEqualTo(wanted);
      assertThat(prefixes).isEqualTo(List.copyOf(wantedPrefixes));
    }

    private static List<Map.Entry<String, String>> lines(Listing page) {
      List<Map.Entry<String, String>> lines = new ArrayList<>();
      for (ListedVersion each : page.getObjectsList()) {
        Manifest version = each.getManifest();
        String line = Manifests.versionId(version) + " " + Manifests.etag(version);
        lines.add(Map.entry(each.getKey(), line + " " + each.getIsLatest()));
      }
      page.getUploadsList()
          .forEach(
              up -> lines.add(Map.entry(up.getKey(), up.getUploadId() + " " + up.getSizeBytes())));
      return lines;
    }

    /** The first and last byte of a random range must be where the model has them. */
    private void compareRead(String key) {
      for (Version version : model.versions(key)) {
        Body body = version.body();
        if (body == null) {
          continue;
        }
        Manifest stored = machine.read(rows -> Versions.require(rows, BUCKET, key, version.id()));
        assertThat(stored.getSizeBytes()).isEqualTo(body.size());
        if (body.pieces().isEmpty()) {
          assertThat(bytesOf(smallContent(stored))).isEqualTo(body.inline());
          continue;
        }
        long offset = random.nextLong(body.size());
        long length = 1 + random.nextLong(body.size() - offset);
        List<Piece> range = machine.read(rows -> Parts.pieces(rows, stored, offset, length));
        assertThat(range.stream().mapToLong(Piece::getLength).sum()).isEqualTo(length);
        assertThat(locate(range, 0)).isEqualTo(locate(body.pieces(), offset));
        assertThat(locate(range, length - 1)).isEqualTo(locate(body.pieces(), offset + length - 1));
      }
    }

    private static String locate(List<Piece> pieces, long offset) {
      long rest = offset;
      for (Piece piece : pieces) {
        if (rest < piece.getLength()) {
          return hex(piece.getExtent().getId()) + "+" + (piece.getOffset() + rest);
        }
        rest -= piece.getLength();
      }
      throw new AssertionError("no byte at " + offset);
    }

    private void compareReferences() {
      var _ = machine.sweep();
      Map<ExtentId, Long> found = new HashMap<>();
      for (ExtentId id : machine.read(rows -> ObjectQueries.referencedExtents(rows, null, 9_999))) {
        long references =
            machine.read(
                rows -> Objects.requireNonNull(ObjectQueries.extent(rows, id)).getReferences());
        found.put(id, references);
      }
      Map<ExtentId, Long> expected = new HashMap<>(model.references());
      smallVersions().stream()
          .map(this::smallContent)
          .filter(Slice::hasExtent)
          .forEach(
              each -> expected.merge(ExtentId.of(each.getExtent().getExtentId()), 1L, Long::sum));
      assertThat(found).isEqualTo(expected);
      assertThat(machine.read(IndexAudit::isConsistent)).as("the index is consistent").isTrue();
    }

    private void deleteEverything() {
      model.keys.forEach((key, versions) ->
          versions.forEach(each -> expect(ObjectMachine.delete(key, each.id()), "")));
      expect(
          ObjectCommand.newBuilder().setDeleteBucket(RemoveBucket.newBuilder().setBucket(BUCKET)),
          "");
      var _ = machine.sweep();
      machine.millis += ObjectMachine.DAY;
      machine.accept(
          Command.newBuilder()
              .setDropGarbage(
                  DropGarbage.newBuilder().setBeforeMillis(machine.millis).setLimit(4_096)));

      assertThat(Table.values())
          .filteredOn(table -> machine.count(table) > 0)
          .isSubsetOf(Table.META, Table.LOCAL);
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private static String hex(ByteString bytes) {
      return HexFormat.of().formatHex(bytes.toByteArray());
    }
  }
}
