package dev.trivet.api.accesskeys;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.auth.Credential;
import dev.trivet.api.s3.auth.Credentials;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.policy.KeyScope;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.UpdateAccessKey;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Looks up access keys in the local store. A key that is missing is looked up again after a read
 * barrier, so a new key works at every node at once. A key that is found may have been deleted: the
 * authorizer checks that in the request's own view.
 *
 * <p>A key's use is recorded through the log in the background, about once an hour.
 */
public final class StoredCredentials implements Credentials {
  private static final Duration USE_INTERVAL = Duration.ofHours(1);

  /** How long a node does not look at a key's last use again. */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

  private static final int MAX_CHECKED = 10_000;
  private static final int MAX_DERIVED = 1_000;

  private final Cache<String, Boolean> checked =
      CacheBuilder.newBuilder().maximumSize(MAX_CHECKED).expireAfterWrite(CHECK_INTERVAL).build();

  /** Deriving a secret key costs as much as checking a signature. */
  private final Cache<AccessKeyRecord, Credential> derived =
      CacheBuilder.newBuilder().maximumSize(MAX_DERIVED).build();

  private final InstantSource clock;
  private final CommandLog log;
  private final Store store;
  private final SecretKeys secretKeys;

  public StoredCredentials(
      CommandLog log, Store store, SecretKeys secretKeys, InstantSource clock) {
    this.clock = clock;
    this.log = log;
    this.store = store;
    this.secretKeys = secretKeys;
  }

  @Override
  public @Nullable Credential find(String accessKeyId) {
    AccessKeyRecord key = findLocally(accessKeyId);
    if (key == null) {
      Calls.awaitBarrier(log.readBarrier());
      key = findLocally(accessKeyId);
    }
    return key == null ? null : derived.asMap().computeIfAbsent(key, this::credentialOf);
  }

  private Credential credentialOf(AccessKeyRecord key) {
    CreateAccessKeyRequest settings = key.getSettings();
    KeyScope scope = KeyScope.of(key);
    return new Credential(
        new Identity(settings.getUser(), key.getId(), scope, key.getEncryptedSecret()),
        secretKeys.secretKeyOf(key));
  }

  @Override
  public void noteUse(Credential credential) {
    String id = credential.identity().accessKeyId();
    if (checked.asMap().putIfAbsent(id, true) == null && isUseDue(id)) {
      var _ =
          log.propose(
              Command.newBuilder()
                  .setUpdateAccessKey(UpdateAccessKey.newBuilder().setAccessKeyId(id))
                  .build());
    }
  }

  private boolean isUseDue(String id) {
    try (ReadView view = store.view()) {
      AccessKeyRecord key = AccessKeyTable.find(view, id);
      return key != null
          && clock.millis() - key.getLastUsedMillis() >= USE_INTERVAL.toMillis()
          && FeatureLevel.in(view) >= FeatureLevel.VERSION_0_7
          && !StandbyState.isActive(view);
    }
  }

  private @Nullable AccessKeyRecord findLocally(String accessKeyId) {
    try (ReadView view = store.view()) {
      return AccessKeyTable.find(view, accessKeyId);
    }
  }
}
