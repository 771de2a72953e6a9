/** Commands for users, roles and authentication. */
@NullMarked
package dev.trivet.cli.auth;

import org.jspecify.annotations.NullMarked;
