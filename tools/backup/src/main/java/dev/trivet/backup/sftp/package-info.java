/** A repository's files on an SFTP server. Start at {@code SftpStorage}. */
@NullMarked
package dev.trivet.backup.sftp;

import org.jspecify.annotations.NullMarked;
