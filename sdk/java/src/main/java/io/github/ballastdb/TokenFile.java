package io.github.ballastdb;

import static io.github.ballastdb.Route.require;
import static io.github.ballastdb.Threads.now;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/** A token in a file, which may be replaced while the client runs. */
final class TokenFile implements Supplier<String> {
  private static final long READ_EVERY_MS = 1000;

  private final Path path;
  private String secret;
  private long readAt;

  TokenFile(Path path) {
    this.path = path;
    get();
  }

  @Override
  public synchronized String get() {
    if (secret == null || now() - readAt >= READ_EVERY_MS) {
      readAt = now();
      try {
        String text = Files.readString(path).strip();
        require(text.matches("[!-~]+"), "Expected a token and nothing else.");
        secret = text;
      } catch (IOException | IllegalArgumentException e) {
        // While the file is being replaced, the last secret is still valid.
        require(secret != null, "The token's file " + path + " cannot be used: " + e);
      }
    }
    return secret;
  }
}
