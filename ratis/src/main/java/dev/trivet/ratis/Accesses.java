package dev.trivet.ratis;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives a static {@code native} method a body that reads a private field of Ratis, or calls a
 * private method. If the same class {@link Replaces} that method, this calls its former body.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Accesses {
  /** The member as {@code Class#name}, in the package of the annotated method. */
  String value();
}
