/**
 * The CA and the nodes' certificate of a swarm deployment. Start reading at {@link
 * dev.trivet.installer.pki.CertificateAuthority}.
 *
 * <p>Only this package uses Bouncy Castle, and only to encode certificates and keys. The JDK's own
 * providers generate keys and sign.
 */
@NullMarked
package dev.trivet.installer.pki;

import org.jspecify.annotations.NullMarked;
