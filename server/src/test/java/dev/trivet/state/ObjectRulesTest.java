package dev.trivet.state;

import static dev.trivet.state.ObjectMachine.BUCKET;
import static dev.trivet.state.ObjectMachine.DAY;
import static dev.trivet.state.ObjectMachine.createBucket;
import static dev.trivet.state.ObjectMachine.delete;
import static dev.trivet.state.ObjectMachine.update;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.EvaluatedTags;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.MaintainObjects;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PolicyGrant;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.DeleteBucket;
import dev.trivet.proto.log.DeleteObject;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.SetBucketOwner;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Change;
import dev.trivet.state.objects.LifecycleScan;
import dev.trivet.state.objects.Listings;
import dev.trivet.state.objects.TagDigests;
import dev.trivet.state.objects.Uploads;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Object lock, lifecycle, access control and transactions, as apply decides them. */
final class ObjectRulesTest {
  private static final ListRequest ALL = ListRequest.newBuilder().setBucket(BUCKET).build();

  private ObjectMachine machine;

  @BeforeEach
  void open(@TempDir Path directory) {
    machine = new ObjectMachine(directory);
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void complianceRetentionCannotBeBypassedOrShortened() {
    lockByDefault(Retention.Mode.COMPLIANCE);
    String id = put("key");

    assertThat(error(bypassing(delete("key", id)))).isEqualTo("OBJECT_LOCKED");
    assertThat(error(retain(id, Retention.Mode.COMPLIANCE, DAY))).isEqualTo("OBJECT_LOCKED");
    assertThat(error(retain(id, Retention.Mode.GOVERNANCE, 9 * DAY))).isEqualTo("OBJECT_LOCKED");
    assertThat(error(update(UpdateBucket.newBuilder().setVersioning(Versioning.SUSPENDED))))
        .isEqualTo("INVALID_BUCKET_STATE");
    assertThat(error(retain(id, Retention.Mode.COMPLIANCE, 3 * DAY))).isEmpty();
    machine.millis += 3 * DAY - 1;
    assertThat(error(delete("key", id))).isEqualTo("OBJECT_LOCKED");
    machine.millis += 1;
    assertThat(error(delete("key", id))).isEmpty();
  }

  @Test
  void theCommandsOfOlderClientsKeepALockedVersion() {
    lockByDefault(Retention.Mode.COMPLIANCE);
    Command.Builder put = Command.newBuilder();
    put.getCommitManifestBuilder()
        .setBucket(BUCKET)
        .setKey("key")
        .setManifest(
            Manifest.newBuilder().setIsInline(true).setSha256(ByteString.copyFrom(new byte[32])));
    Manifest stored = machine.apply(put).getManifest();

    machine.accept(
        Command.newBuilder()
            .setDeleteObject(DeleteObject.newBuilder().setBucket(BUCKET).setKey("key")));
    Outcome removal =
        machine.apply(
            Command.newBuilder().setDeleteBucket(DeleteBucket.newBuilder().setBucket(BUCKET)));

    assertThat(Manifests.etag(stored)).isEqualTo("0".repeat(32) + "-1");
    assertThat(removal.getRefusal().getCode()).isEqualTo("BUCKET_NOT_EMPTY");
    assertThat(error(delete("key", Manifests.versionId(stored)))).isEqualTo("OBJECT_LOCKED");
  }

  @Test
  void aLegalHoldOutlastsRetentionAndBypass() {
    machine.accept(createBucket(true));
    String id = put("key");
    ObjectCommand.Builder hold = ObjectCommand.newBuilder();
    hold.getUpdateBuilder().setObject(ObjectMachine.name("key", id)).setLegalHold(true);
    machine.accept(hold);

    assertThat(error(bypassing(delete("key", id)))).isEqualTo("OBJECT_LOCKED");
    hold.getUpdateBuilder().setLegalHold(false);
    machine.accept(hold);
    assertThat(error(delete("key", id))).isEmpty();
  }

  @Test
  void aPolicyAdmitsAStrangerOnlyWhileItIsUnchanged() {
    lockByDefault(Retention.Mode.GOVERNANCE);
    String id = put("key");
    machine.accept(configure(BucketConfig.Kind.POLICY, BucketConfig.newBuilder()));
    PolicyGrant.Builder grant =
        PolicyGrant.newBuilder()
            .setBucket(BUCKET)
            .setPolicyVersion(machine.bucket().getPolicyVersion());
    enableAuthentication();
    ObjectCommand.Builder put = ObjectMachine.put("other", machine.inline("x"));

    assertThat(errorAs("", put)).isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("bob", put)).isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("", put.addGrants(grant))).isEmpty();
    assertThat(errorAs("bob", bypassing(delete("key", id)).addGrants(grant)))
        .isEqualTo("OBJECT_LOCKED");
    assertThat(errorAs("alice", delete("key", id))).isEqualTo("OBJECT_LOCKED");
    assertThat(errorAs("alice", bypassing(delete("key", id)))).isEmpty();
    assertThat(errorAs("alice", configure(BucketConfig.Kind.POLICY, BucketConfig.newBuilder())))
        .isEmpty();
    assertThat(errorAs("", put)).isEqualTo("PERMISSION_DENIED");
  }

  @Test
  void fromLevelThreeACommandCanRequireTheTagsThatWereEvaluated() {
    machine.accept(createBucket(false));
    ObjectCommand.Builder tagged = ObjectMachine.put("key", machine.inline("x"));
    tagged.getPutBuilder().getAttributesBuilder().putTags("d", "").putTags("a", "bc");
    machine.accept(tagged);
    EvaluatedTags tags = machine.read(rows -> TagDigests.of(rows, ObjectMachine.name("key", "")));
    ObjectCommand.Builder replace =
        ObjectMachine.put("key", machine.inline("y")).addEvaluatedTags(tags);

    assertThat(HexFormat.of().formatHex(tags.getDigest().toByteArray()))
        .as("the digest is in the log")
        .isEqualTo("df7a0a46233ca3a956cc0fa2cec785e6cd0cfa49a9f2859bb4a48af884b8b2dc");
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.BOUNDED_COMMANDS).toBuilder());
    assertThat(ObjectMachine.error(machine.apply(replace))).isEmpty();
    assertThat(ObjectMachine.error(machine.apply(replace))).isEqualTo("PERMISSION_DENIED");
  }

  @Test
  void othersCannotReadThroughCopiesOrConditionsAndOnlyRootSetsQuotas() {
    machine.accept(createBucket(false));
    var _ = put("key");
    enableAuthentication();
    ObjectCommand.Builder own = ObjectCommand.newBuilder();
    own.getCreateBucketBuilder().setBucket("bobs");
    ObjectCommand.Builder copy = ObjectCommand.newBuilder();
    copy.getCopyBuilder().setBucket("bobs").setKey("key").setSource(ObjectMachine.name("key", ""));
    ObjectCommand.Builder probe = ObjectCommand.newBuilder();
    probe.getTransactionBuilder().addConditionsBuilder().setBucket(BUCKET).setKey("key");
    ObjectCommand.Builder quota = update(UpdateBucket.newBuilder().setQuotaBytes(1));

    assertThat(errorAs("", own)).isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("bob", own)).isEmpty();
    assertThat(errorAs("bob", copy)).isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("bob", probe)).isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("alice", probe)).isEmpty();
    assertThat(errorAs("alice", transaction("key"))).as("keys").isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("alice", quota)).isEqualTo("PERMISSION_DENIED");
    assertThat(errorAs("root", quota)).isEmpty();
  }

  @Test
  void aTransactionThatFailsOnAnObjectLeavesNoKeyAndNoEvent() {
    machine.accept(createBucket(false));
    ObjectCommand.Builder command = transaction("first");
    command
        .getTransactionBuilder()
        .addOperationsBuilder()
        .setCopy(
            CopyObject.newBuilder()
                .setBucket(BUCKET)
                .setKey("second")
                .setSource(ObjectMachine.name("missing", "")));

    assertThat(error(command)).isEqualTo("OBJECT_NOT_FOUND");
    assertThat(machine.changes).isEmpty();
    assertThat(machine.count(Table.CURRENT) + machine.count(Table.OBJECT)).isZero();

    assertThat(machine.accept(transaction("first")).getTransaction().getSucceeded()).isTrue();
    assertThat(machine.changes).singleElement().isInstanceOf(Change.KeysChanged.class);
    assertThat(machine.count(Table.CURRENT)).isOne();
    assertThat(machine.count(Table.OBJECT)).isOne();
  }

  @Test
  void lifecycleExpiresObjectsThenVersionsThenMarkersAndUploads() {
    machine.accept(createBucket(true));
    var _ = put("keep");
    var _ = put("logs/a");
    UploadName upload = machine.createUpload("logs/big");
    machine.accept(ObjectMachine.putPart(upload, 1, machine.content(10)));
    rule(
        LifecycleRule.newBuilder()
            .setPrefix("logs/")
            .setExpirationDays(1)
            .setNoncurrentDays(2)
            .setAbortUploadDays(3));

    assertThat(versionsAfter(DAY)).as("not yet midnight").containsExactly("keep", "logs/a");
    assertThat(versionsAfter(DAY)).containsExactly("keep", "logs/a deleted", "logs/a");
    assertThat(versionsAfter(DAY)).hasSize(3);
    assertThat(machine.bucket().getUploadCount()).isOne();
    assertThat(versionsAfter(2 * DAY)).containsExactly("keep", "logs/a deleted");
    assertThat(versionsAfter(DAY)).containsExactly("keep");
    assertThat(machine.count(Table.UPLOAD) + machine.count(Table.PART)).isZero();
  }

  @Test
  void lifecycleKeepsTheNewestVersionsAndLockedOnes() {
    machine.accept(createBucket(true));
    List<String> ids = List.of(put("key"), put("key"), put("key"), put("key"), put("key"));
    machine.accept(retain(ids.get(0), Retention.Mode.GOVERNANCE, 99 * DAY));
    rule(LifecycleRule.newBuilder().setNoncurrentDays(1).setNewerNoncurrentVersions(1));

    var _ = versionsAfter(3 * DAY);

    assertThat(machine.read(rows -> Listings.versions(rows, ALL)).getObjectsList())
        .extracting(each -> Manifests.versionId(each.getManifest()))
        .containsExactly(ids.get(4), ids.get(3), ids.get(0));
  }

  @Test
  void lifecycleSparesAnObjectThatWasReplacedAfterTheScan() {
    machine.accept(createBucket(false));
    var _ = put("key");
    rule(LifecycleRule.newBuilder().setExpirationDays(1));
    machine.millis += 3 * DAY;
    MaintainObjects found =
        machine.read(
            rows -> Objects.requireNonNull(new LifecycleScan().step(rows, machine.millis)));

    var _ = put("key");
    machine.accept(Command.newBuilder().setMaintainObjects(found));

    assertThat(found.getCandidatesCount()).isOne();
    assertThat(machine.bucket().getObjectCount()).isOne();
  }

  @Test
  void tenThousandPartsOverDaysCompleteAndAreFreedInSteps() {
    machine.accept(createBucket(false));
    UploadName upload = machine.createUpload("key");
    List<Part> parts = new ArrayList<>();
    for (int number = 1; number <= Uploads.MAX_PARTS; number++) {
      machine.millis += 60_000;
      Content content = machine.content(Uploads.MIN_PART_BYTES);
      parts.add(machine.accept(ObjectMachine.putPart(upload, number, content)).getPart());
    }

    assertThat(error(ObjectMachine.putPart(upload, 10_001, machine.content(1))))
        .isEqualTo("INVALID_ARGUMENT");
    Manifest stored = machine.accept(ObjectMachine.complete(upload, parts)).getManifest();
    assertThat(stored.getSizeBytes()).isEqualTo(10_000 * Uploads.MIN_PART_BYTES);
    machine.accept(delete("key", ""));
    assertThat(machine.sweep()).isGreaterThan(5);
    assertThat(machine.count(Table.PART)).isZero();
    assertThat(machine.count(Table.GARBAGE)).isEqualTo(10_000);
  }

  /** Lets time pass, and runs one lifecycle pass. */
  private List<String> versionsAfter(long millis) {
    machine.millis += millis;
    LifecycleScan scan = new LifecycleScan();
    for (int step = 0; step < 4; step++) {
      machine
          .read(rows -> Optional.ofNullable(scan.step(rows, machine.millis)))
          .ifPresent(work -> machine.accept(Command.newBuilder().setMaintainObjects(work)));
    }
    return machine.read(rows -> Listings.versions(rows, ALL)).getObjectsList().stream()
        .map(each -> each.getKey() + (each.getManifest().getIsDeleteMarker() ? " deleted" : ""))
        .toList();
  }

  private void rule(LifecycleRule.Builder rule) {
    machine.accept(
        configure(
            BucketConfig.Kind.LIFECYCLE,
            BucketConfig.newBuilder().addRules(rule.setIsEnabled(true))));
  }

  private static ObjectCommand.Builder configure(
      BucketConfig.Kind kind, BucketConfig.Builder config) {
    return ObjectCommand.newBuilder()
        .setConfigureBucket(
            ConfigureBucket.newBuilder().setBucket(BUCKET).setKind(kind).setConfig(config));
  }

  /** Puts a key and an object of this name. */
  private ObjectCommand.Builder transaction(String name) {
    ObjectTransaction.Builder transaction = ObjectTransaction.newBuilder();
    transaction
        .getKeysBuilder()
        .addSuccessBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(name)));
    transaction
        .addOperationsBuilder()
        .setPut(ObjectMachine.put(name, machine.inline("x")).getPut());
    return ObjectCommand.newBuilder().setTransaction(transaction);
  }

  private void lockByDefault(Retention.Mode mode) {
    machine.accept(createBucket(true));
    machine.accept(
        update(
            UpdateBucket.newBuilder()
                .setObjectLock(ObjectLock.newBuilder().setDefaultMode(mode).setDays(2))));
  }

  private ObjectCommand.Builder retain(String id, Retention.Mode mode, long millis) {
    return ObjectCommand.newBuilder()
        .setUpdate(
            UpdateObject.newBuilder()
                .setObject(ObjectMachine.name("key", id))
                .setBypassGovernance(true)
                .setRetention(
                    Retention.newBuilder().setMode(mode).setUntilMillis(machine.millis + millis)));
  }

  private static ObjectCommand.Builder bypassing(ObjectCommand.Builder delete) {
    delete.getDeleteBuilder().setBypassGovernance(true);
    return delete;
  }

  /** The bucket becomes alice's. */
  private void enableAuthentication() {
    for (String user : List.of("root", "alice", "bob")) {
      machine.accept(Command.newBuilder().setAddUser(AddUser.newBuilder().setName(user)));
    }
    machine.accept(
        Command.newBuilder()
            .setGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root")));
    machine.accept(
        Command.newBuilder()
            .setSetBucketOwner(SetBucketOwner.newBuilder().setBucket(BUCKET).setOwner("alice")));
    machine.accept(Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
  }

  private String put(String key) {
    return Manifests.versionId(
        machine.accept(ObjectMachine.put(key, machine.content(10))).getManifest());
  }

  private String error(ObjectCommand.Builder command) {
    return ObjectMachine.error(machine.apply(command));
  }

  private String errorAs(String user, ObjectCommand.Builder command) {
    Principal.Builder principal =
        Principal.newBuilder().setUser(user).setAuthRevision(Long.MAX_VALUE);
    return ObjectMachine.error(
        machine.apply(Command.newBuilder().setObject(command).setAskedBy(principal)));
  }
}
