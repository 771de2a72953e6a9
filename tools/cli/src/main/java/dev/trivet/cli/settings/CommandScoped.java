package dev.trivet.cli.settings;

/**
 * Marks a mixin whose settings are prefixed with their command, as in {@code serve.cert}. Another
 * command's options may have the same names and a different meaning.
 */
public interface CommandScoped {}
