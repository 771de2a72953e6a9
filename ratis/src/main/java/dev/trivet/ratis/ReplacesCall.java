package dev.trivet.ratis;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Calls a static method instead of exactly one call in a method of Ratis. It takes the receiver, if
 * there is one, and the arguments of that call. Further parameters get the receiver and the first
 * parameters of the calling method.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface ReplacesCall {
  /** The calling method as {@code Class#name}, in the package of the annotated one. */
  String in();

  /** The name of the method that it calls. */
  String of();
}
