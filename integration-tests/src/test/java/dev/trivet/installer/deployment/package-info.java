/** Tests of the installer's steps on real Docker daemons. */
@NullMarked
package dev.trivet.installer.deployment;

import org.jspecify.annotations.NullMarked;
