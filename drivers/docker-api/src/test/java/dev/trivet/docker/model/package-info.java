/** Tests of Docker's records, and the responses that other modules' tests build on. */
@NullMarked
package dev.trivet.docker.model;

import org.jspecify.annotations.NullMarked;
