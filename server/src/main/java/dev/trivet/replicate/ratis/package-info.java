/**
 * Ratis's settings, and all code that depends on its file formats.
 *
 * <p>{@code HardStateFile}, {@code TornTail}, {@code ReplacedLog} and {@code MembersFile} repair
 * Ratis's directory after a crash. The module {@code ratis} corrects Ratis's own code.
 * docs/design/ratis.md lists each defect with its correction and its test.
 */
@NullMarked
package dev.trivet.replicate.ratis;

import org.jspecify.annotations.NullMarked;
