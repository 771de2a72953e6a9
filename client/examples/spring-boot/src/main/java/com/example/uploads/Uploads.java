package com.example.uploads;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Accepts uploads. A file appears only when it is complete, and is durable before the response. */
@RestController
class Uploads {
  private final Path incoming;
  private final Path files;

  Uploads(FileSystem volume) throws IOException {
    incoming = Files.createDirectories(volume.getPath("/incoming"));
    files = Files.createDirectories(volume.getPath("/files"));
    force(volume.getPath("/"));
  }

  @PutMapping("/uploads/{name:\\w[\\w.-]*}")
  @ResponseStatus(HttpStatus.CREATED)
  void store(@PathVariable String name, InputStream body) throws IOException {
    Path part = incoming.resolve(UUID.randomUUID().toString());
    try {
      try (FileChannel out = FileChannel.open(part, CREATE_NEW, WRITE)) {
        body.transferTo(Channels.newOutputStream(out));
        out.force(true);
      }
      Files.move(part, files.resolve(name), ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(part);
    }
    force(files);
  }

  private static void force(Path directory) throws IOException {
    try (FileChannel names = FileChannel.open(directory)) {
      names.force(true);
    }
  }
}
