package dev.trivet.ratis;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a static method the body of one of Ratis. It takes the receiver, if there is one, and then
 * the parameters. Its class can still call the former body through {@link Accesses}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Replaces {
  /** The method as {@code Class#name}, in the package of the annotated one. */
  String value();
}
