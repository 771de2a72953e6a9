package dev.trivet.api.accesskeys;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.auth.Credential;
import dev.trivet.api.s3.auth.Credentials;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.auth.KeyScope;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import org.jspecify.annotations.Nullable;

/**
 * Looks up access keys in the local store. A key that is missing is looked up again after a read
 * barrier, so a new key works at every node at once. A key that is found may have been deleted: the
 * authorizer checks that in the request's own view.
 */
public final class StoredCredentials implements Credentials {
  private final CommandLog log;
  private final Store store;
  private final SecretKeys secretKeys;

  public StoredCredentials(CommandLog log, Store store, SecretKeys secretKeys) {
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
    if (key == null) {
      return null;
    }
    CreateAccessKeyRequest settings = key.getSettings();
    KeyScope scope = new KeyScope(settings.getReadOnly(), settings.getBucketPrefix());
    return new Credential(
        new Identity(settings.getUser(), accessKeyId, scope, key.getEncryptedSecret()),
        secretKeys.secretKeyOf(key));
  }

  private @Nullable AccessKeyRecord findLocally(String accessKeyId) {
    try (ReadView view = store.view()) {
      return AccessKeyTable.find(view, accessKeyId);
    }
  }
}
