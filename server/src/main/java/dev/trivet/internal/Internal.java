package dev.trivet.internal;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type that is public only for Trivet's other packages. It and its nested types may change
 * in any release. Prefer a package named {@code internal}, unless the type needs package-private
 * members of its neighbors, or moving it would create a cycle.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Internal {}
