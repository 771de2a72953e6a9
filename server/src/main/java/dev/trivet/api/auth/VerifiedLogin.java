package dev.trivet.api.auth;

import dev.trivet.proto.log.HashedPassword;

/**
 * A user whose password was verified.
 *
 * @param kept the stored hash that the password matched
 * @param authRevision the auth revision when {@code kept} was read
 * @param revision the key space revision at that time
 * @param featureLevel the cluster's at that time
 */
record VerifiedLogin(
    String user, HashedPassword kept, long authRevision, long revision, int featureLevel) {}
