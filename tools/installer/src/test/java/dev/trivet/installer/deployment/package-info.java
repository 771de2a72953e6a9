/** Tests of the installer's steps that need no Docker daemon. */
@NullMarked
package dev.trivet.installer.deployment;

import org.jspecify.annotations.NullMarked;
