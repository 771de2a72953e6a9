/** Tests of the CA. */
@NullMarked
package dev.trivet.installer.pki;

import org.jspecify.annotations.NullMarked;
