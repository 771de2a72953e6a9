/**
 * Corrects Apache Ratis at build time. This module's jar replaces {@code ratis-server}: it has the
 * classes of that jar, with single methods changed.
 *
 * <p>Each correction is one class in the package of Ratis that it changes, and states the defect.
 * It names its targets with {@link dev.trivet.ratis.Replaces}, {@link
 * dev.trivet.ratis.ReplacesCall} and {@link dev.trivet.ratis.Accesses}. {@link
 * dev.trivet.ratis.Weaver} links them, and fails the build if a target is missing. {@link
 * dev.trivet.ratis.StorageHooks} is what the corrections need from the node.
 *
 * <p>No other code uses private members of Ratis. docs/design/ratis.md lists each correction with
 * its test.
 */
@NullMarked
package dev.trivet.ratis;

import org.jspecify.annotations.NullMarked;
