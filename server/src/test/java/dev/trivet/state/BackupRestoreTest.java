package dev.trivet.state;

import static dev.trivet.state.ObjectMachine.BUCKET;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.scrub.StoredData;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.ExportedChunk;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteBucket;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.content.RestoreCleanup;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.Listings;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Parts;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.objects.Versions;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups and restores on state machines. SnapshotModelTest does the same for volumes. */
final class BackupRestoreTest {
  private static final long COPY_MASK = 0x100;

  private final ObjectMachine source;
  private final ObjectMachine fresh;

  BackupRestoreTest(@TempDir Path directory) {
    source = new ObjectMachine(directory.resolve("source"));
    fresh = new ObjectMachine(directory.resolve("fresh"));
  }

  /** A null version, versions, a delete marker, copies that share parts, and an open upload. */
  @BeforeEach
  void fill() {
    for (ObjectMachine machine : List.of(source, fresh)) {
      machine.accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    }
    source.accept(ObjectMachine.createBucket(false));
    source.accept(ObjectMachine.put("a\0b", source.inline("the null version")));
    source.accept(
        ObjectMachine.update(UpdateBucket.newBuilder().setVersioning(Versioning.ENABLED)));
    source.accept(ObjectMachine.put("a\0b", source.content(100, 7)));
    source.accept(ObjectMachine.delete("a\0b", ""));
    for (int i = 0; i < 24; i++) {
      source.accept(
          ObjectMachine.put("inline-" + i % 9, source.inline(("" + i % 10).repeat(60_000))));
    }
    UploadName upload = source.createUpload("parts");
    Part part = source.accept(ObjectMachine.putPart(upload, 3, source.content(50, 60))).getPart();
    source.accept(ObjectMachine.complete(upload, List.of(part)));
    ObjectCommand.Builder copy = ObjectCommand.newBuilder();
    copy.getCopyBuilder()
        .setBucket(BUCKET)
        .setKey("copy")
        .setSource(ObjectMachine.name("parts", ""));
    source.accept(copy);
    source.accept(ObjectMachine.putPart(source.createUpload("open"), 1, source.content(5)));
    for (BucketConfig.Kind kind : List.of(BucketConfig.Kind.POLICY, BucketConfig.Kind.CORS)) {
      ObjectCommand.Builder configure = ObjectCommand.newBuilder();
      configure
          .getConfigureBucketBuilder()
          .setBucket(BUCKET)
          .setKind(kind)
          .getConfigBuilder()
          .setDocument(ByteString.copyFromUtf8("{}"));
      source.accept(configure);
    }
    source.accept(put("key"));
  }

  @AfterEach
  void close() {
    source.close();
    fresh.close();
  }

  @Test
  void everythingComesBackThoughEveryStepIsAppliedTwice() {
    MemoryBackup backup = source.read(MemoryBackup::new);

    restore(fresh, backup, backup.begin(Section.Kind.CLUSTER, "", ""));

    assertThat(content(fresh, BUCKET, COPY_MASK)).isEqualTo(content(source, BUCKET, 0));
    assertThat(versions(fresh, BUCKET)).isEqualTo(versions(source, BUCKET));
    assertThat(fresh.bucket())
        .isEqualTo(source.bucket().toBuilder().clearUploadCount().clearUploadBytes().build());
    assertThat(fresh.count(Table.BUCKET_CONFIG)).isEqualTo(2);
    assertThat(fresh.read(Counter.REVISION::in)).isEqualTo(2);
    assertThat(fresh.read(Counter.OBJECT_VERSION::in))
        .isEqualTo(source.read(Counter.OBJECT_VERSION::in));
    deleteAll(fresh, BUCKET);
    assertNothingIsStored(fresh);
  }

  @Test
  void newVersionsRiseAboveTheBackupsEvenIfTheClockIsBehind() {
    source.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    fresh.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    source.millis += ObjectMachine.DAY;
    MemoryBackup first = source.read(MemoryBackup::new);
    restore(source, first, first.begin(Section.Kind.BUCKET, BUCKET, "copy"));
    MemoryBackup second = source.read(MemoryBackup::new);
    long lost =
        source.accept(ObjectMachine.put("a", source.inline("x"))).getManifest().getVersion();

    restore(fresh, second, second.begin(Section.Kind.BUCKET, BUCKET, BUCKET));

    assertThat(lost).isGreaterThan(source.millis);
    assertThat(fresh.read(Counter.OBJECT_VERSION::in)).isGreaterThan(lost + 1_000_000);
  }

  @Test
  void aClusterWithAuthenticationKeepsItsUsersAndGainsThoseOfTheBackup() {
    source.accept(addUser("root", 1));
    source.accept(addUser("app", 1));
    MemoryBackup backup = source.read(MemoryBackup::new);
    Command begin = backup.begin(Section.Kind.CLUSTER, "", "");
    fresh.accept(FeatureLevel.raiseTo(FeatureLevel.HIGHEST).toBuilder());
    fresh.accept(addUser("root", 2));
    assertThat(ObjectMachine.error(fresh.apply(begin.toBuilder()))).isEqualTo("RESTORE_REFUSED");
    fresh.accept(
        Command.newBuilder()
            .setGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root")));
    fresh.accept(Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));

    Principal root = Principal.newBuilder().setUser("root").build();
    RestoreJob job = accept(fresh, begin.toBuilder().setAskedBy(root).build());
    backup
        .steps(job, fresh.millis, id -> id)
        .forEach(step -> fresh.accept(step.toBuilder().setAskedBy(root)));

    assertThat(fresh.read(AuthQueries::users)).containsExactly("app", "root");
    HashedPassword password =
        fresh.read(rows -> Objects.requireNonNull(AuthQueries.passwordOf(rows, "root")));
    assertThat(password.getIterations()).isEqualTo(2);
    assertThat(fresh.read(Counter.AUTH_ENABLED::in)).isEqualTo(1);
    assertThat(versions(fresh, BUCKET)).isEqualTo(versions(source, BUCKET));
  }

  private static Command.Builder addUser(String name, int iterations) {
    return Command.newBuilder()
        .setAddUser(
            AddUser.newBuilder()
                .setName(name)
                .setPassword(HashedPassword.newBuilder().setIterations(iterations)));
  }

  @Test
  void aBucketIsRestoredBesideItsOriginalAndSharesNothingWithIt() {
    MemoryBackup backup = source.read(MemoryBackup::new);
    List<String> expected = content(source, BUCKET, 0);

    restore(source, backup, backup.begin(Section.Kind.BUCKET, BUCKET, "other"));
    deleteAll(source, BUCKET);

    assertThat(content(source, "other", COPY_MASK)).isEqualTo(expected);
    assertThat(source.read(rows -> ObjectQueries.requireBucket(rows, "other")).getPolicyVersion())
        .isZero();
    assertThat(source.count(Table.BUCKET_CONFIG)).as("CORS without the policy").isEqualTo(1);
    deleteAll(source, "other");
    assertNothingIsStored(source);
  }

  @Test
  void aRestoreThatIsCancelledOrAbandonedAtAnyStepLeavesNothing() {
    MemoryBackup backup = source.read(MemoryBackup::new);
    int remaining = Integer.MAX_VALUE;
    for (int done = 0; remaining > 2; done++) {
      RestoreJob job = accept(fresh, backup.begin(Section.Kind.BUCKET, BUCKET, BUCKET));
      long mask = COPY_MASK * (done + 1);
      List<Command> steps =
          backup.steps(job, fresh.millis, id -> new ExtentId(id.high() ^ mask, id.low()));
      steps.subList(0, done).forEach(step -> accept(fresh, step));
      remaining = steps.size() - done;
      assertThat(ObjectMachine.error(fresh.apply(ObjectMachine.createBucket(false))))
          .isEqualTo("RESTORING");

      if (done % 2 == 0) {
        var _ = accept(fresh, MemoryBackup.cancel(job));
      } else {
        fresh.millis += ObjectMachine.DAY;
      }
      settle(fresh);

      assertNothingIsStored(fresh);
      assertThat(ObjectMachine.error(fresh.apply(steps.get(done).toBuilder())))
          .isEqualTo("RESTORE_CANCELLED");
    }
    assertThat(backup.chunks()).hasSizeGreaterThan(4);
    fresh.accept(ObjectMachine.createBucket(false));
  }

  @Test
  void aRestoreOfEverythingBlocksWritesAndCanBeCancelledUntilItsFirstChunk() {
    MemoryBackup backup = source.read(MemoryBackup::new);
    Command begin = backup.begin(Section.Kind.CLUSTER, "", "");
    assertThat(ObjectMachine.error(source.apply(begin.toBuilder()))).isEqualTo("RESTORE_REFUSED");
    RestoreJob first = accept(fresh, begin);
    Command.Builder createVolume =
        Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName("v"));
    assertThat(ObjectMachine.error(fresh.apply(put("key")))).isEqualTo("RESTORING");
    assertThat(ObjectMachine.error(fresh.apply(createVolume))).isEqualTo("RESTORING");

    var _ = accept(fresh, MemoryBackup.cancel(first));
    assertThat(fresh.read(Counter.REVISION::in)).isEqualTo(1);
    settle(fresh);
    RestoreJob second = accept(fresh, begin);
    List<Command> steps = backup.steps(second, fresh.millis, id -> id);
    steps.subList(0, steps.size() - 1).forEach(step -> accept(fresh, step));

    assertThat(ObjectMachine.error(fresh.apply(MemoryBackup.cancel(second).toBuilder())))
        .isEqualTo("RESTORE_REFUSED");
    fresh.millis += 30 * ObjectMachine.DAY;
    settle(fresh);
    assertThat(accept(fresh, begin).getId()).isEqualTo(second.getId());
  }

  @Test
  void aNewRowLeavesMostChunksAsTheyWere() {
    for (int i = 0; i < 200; i++) {
      source.accept(ObjectMachine.put("many-" + i, source.inline("x".repeat(20_000))));
    }
    List<ExportedChunk> before = source.read(MemoryBackup::new).chunks();

    source.accept(ObjectMachine.put("many-", source.inline("x".repeat(50_000))));

    List<ExportedChunk> changed = new ArrayList<>(source.read(MemoryBackup::new).chunks());
    changed.removeAll(before);
    assertThat(before).hasSizeGreaterThan(20);
    assertThat(changed).hasSizeBetween(2, 3);
  }

  @Test
  void aKilledBackupBecomesAFailureUnlessALaterOneHasEnded() {
    run(1, RunUpdate.Step.RENEW);
    source.millis += BackupRuns.TTL_MILLIS;
    settle(source);
    assertThat(source.read(BackupRuns::status).getLast().getError()).contains("without reporting");

    run(2, RunUpdate.Step.RENEW);
    source.millis++;
    run(3, RunUpdate.Step.RENEW);
    run(3, RunUpdate.Step.END);
    assertThat(source.read(BackupRuns::status).getRunning()).isEqualTo(1);
    source.millis += BackupRuns.TTL_MILLIS;
    settle(source);

    BackupStatus status = source.read(BackupRuns::status);
    assertThat(status.getLast()).isEqualTo(status.getLastSuccess());
    assertThat(status.getLast().getBackupId()).isEqualTo("backup-3");
    assertThat(status.getRunning()).isZero();
  }

  private void run(long id, RunUpdate.Step step) {
    RunUpdate.Builder update = RunUpdate.newBuilder().setRun(id).setStep(step);
    update.getResultBuilder().setBackupId("backup-" + id);
    source.accept(Command.newBuilder().setBackupRun(update));
  }

  private static void restore(ObjectMachine machine, MemoryBackup backup, Command begin) {
    RestoreJob job = accept(machine, begin);
    assertThat(accept(machine, begin)).isEqualTo(job);
    for (Command step :
        backup.steps(job, machine.millis, id -> new ExtentId(id.high() ^ COPY_MASK, id.low()))) {
      var _ = accept(machine, step);
      var _ = accept(machine, step);
      assertConsistent(machine);
    }
    settle(machine);
    assertConsistent(machine);
  }

  private static RestoreJob accept(ObjectMachine machine, Command command) {
    Outcome outcome = machine.apply(command.toBuilder());
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome.getRestoreJob();
  }

  /** Does the leader's background work. */
  private static void settle(ObjectMachine machine) {
    do {
      machine.accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(1000)));
    } while (machine.read(rows -> RestoreCleanup.anyDueBy(rows, machine.millis)));
    var _ = machine.sweep();
  }

  private static List<ListedVersion> versions(ObjectMachine machine, String bucket) {
    return machine
        .read(rows -> Listings.versions(rows, ListRequest.newBuilder().setBucket(bucket).build()))
        .getObjectsList();
  }

  /** Each version as it is read by its id, without the numbers that a restore may change. */
  private static List<String> content(ObjectMachine machine, String bucket, long mask) {
    List<String> content = new ArrayList<>();
    for (ListedVersion listed : versions(machine, bucket)) {
      String id = Manifests.versionId(listed.getManifest());
      content.add(
          machine.read(rows ->
              describe(
                  rows,
                  bucket,
                  requireNonNull(Versions.find(rows, bucket, listed.getKey(), id)),
                  mask)));
      content.add(listed.getKey() + " " + listed.getIsLatest());
    }
    return content;
  }

  private static String describe(Rows rows, String bucket, Manifest manifest, long mask) {
    StringBuilder text =
        new StringBuilder(
            manifest.toBuilder().clearVersion().clearPartsId().clearExtents().toString());
    if (manifest.getIsInline()) {
      return text.append(SmallObjects.of(bucket).require(rows, manifest).getInline().hashCode())
          .toString();
    }
    for (Piece piece : Parts.pieces(rows, manifest, 0, manifest.getSizeBytes())) {
      ExtentId id = ExtentId.of(piece.getExtent().getId());
      text.append(List.of(id.high() ^ mask, id.low(), piece.getOffset(), piece.getLength()));
    }
    return text.toString();
  }

  private static void deleteAll(ObjectMachine machine, String bucket) {
    for (ListedVersion listed : versions(machine, bucket)) {
      ObjectCommand.Builder delete =
          ObjectMachine.delete(listed.getKey(), Manifests.versionId(listed.getManifest()));
      delete.getDeleteBuilder().setBucket(bucket);
      machine.accept(delete);
    }
    machine.accept(
        Command.newBuilder().setDeleteBucket(DeleteBucket.newBuilder().setBucket(bucket)));
    settle(machine);
  }

  private static void assertConsistent(ObjectMachine machine) {
    List<String> problems = new ArrayList<>();
    var _ =
        machine.read(rows -> {
          StoredData.check(rows, problems::add);
          return true;
        });
    assertThat(problems).isEmpty();
  }

  private static void assertNothingIsStored(ObjectMachine machine) {
    assertThat(BackupScope.BUCKET.tables()).allMatch(table -> machine.count(table) == 0);
    assertThat(machine.count(Table.NULL_VERSION) + machine.count(Table.RESTORE)).isZero();
    assertThat(machine.count(Table.GARBAGE)).isEqualTo(machine.count(Table.EXTENT));
  }

  private static Command.Builder put(String key) {
    return Command.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)));
  }
}
