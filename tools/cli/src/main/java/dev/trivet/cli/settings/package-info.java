/**
 * Resolves each option from its flag, then the environment, then the settings file, then its
 * default. Start reading at {@code Settings}. An unknown name is an error that suggests the closest
 * known one. Works on picocli's model and knows no particular command.
 */
@NullMarked
package dev.trivet.cli.settings;

import org.jspecify.annotations.NullMarked;
