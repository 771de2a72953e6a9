/**
 * Makes the JVM of a node or mount fast from its first request.
 *
 * <p>A small site never makes enough requests for the optimizing compiler to pay off, so {@link
 * dev.trivet.jvm.QuickCompiler} leaves it out on small servers. The JDK's cryptography is a hundred
 * times slower without that compiler, so {@link dev.trivet.jvm.NativeCrypto} takes its place.
 *
 * <p>Only the main classes of Trivet's own processes use this package. It changes the whole JVM,
 * which a library must not do to an application.
 */
@NullMarked
package dev.trivet.jvm;

import org.jspecify.annotations.NullMarked;
