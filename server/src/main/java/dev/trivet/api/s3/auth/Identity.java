package dev.trivet.api.s3.auth;

import com.google.protobuf.ByteString;
import dev.trivet.api.s3.policy.KeyScope;
import dev.trivet.proto.accesskeys.AccessKeyRecord;

/**
 * The sender of a request. The user and the key id are empty if the request was not signed.
 *
 * @param encryptedSecret that of an imported key, otherwise empty. An imported id can be deleted
 *     and imported again, and this tells the two keys apart.
 */
public record Identity(
    String user, String accessKeyId, KeyScope scope, ByteString encryptedSecret) {
  public static final Identity ANONYMOUS = new Identity("", "", KeyScope.FULL);

  public Identity(String user, String accessKeyId, KeyScope scope) {
    this(user, accessKeyId, scope, ByteString.EMPTY);
  }

  /** Whether this is the key that the signature was verified with. */
  public boolean isOf(AccessKeyRecord key) {
    return key.getEncryptedSecret().equals(encryptedSecret);
  }

  public boolean isAnonymous() {
    return accessKeyId.isEmpty();
  }
}
