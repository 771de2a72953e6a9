/** Tests of the Docker client. */
@NullMarked
package dev.trivet.docker.http;

import org.jspecify.annotations.NullMarked;
