package configsync;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** A file with a revision and a prefix in its first line, followed by the relay's response. */
record SavedCopy(Path path, String prefix) {
  record Content(long revision, String body) {}

  Content read() throws IOException {
    var parts = Files.readString(path).split("\n", 2);
    var words = parts[0].split(" ", 2);
    if (parts.length < 2 || !words[0].matches("\\d{1,18}")) {
      throw new IOException("the first line is not a revision");
    }
    // The example client of 0.12.0 saved no prefix.
    if (words.length == 2 && !words[1].equals(prefix)) {
      throw new IOException("the file is for another prefix");
    }
    return new Content(Long.parseLong(words[0]), parts[1]);
  }

  /** Replaces the file atomically, with mode 0600. */
  void write(long revision, String body) throws IOException {
    createIgnoredDirectory(path.getParent());
    var temporary = Files.createTempFile(path.getParent(), null, null);
    try {
      Files.writeString(temporary, revision + " " + prefix + "\n" + body, StandardOpenOption.SYNC);
      Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Creates a missing directory with mode 0700. The rename ensures that it never lacks its .gitignore. */
  private static void createIgnoredDirectory(Path directory) throws IOException {
    if (Files.exists(directory)) {
      return;
    }
    if (!Files.exists(directory.getParent())) {
      Files.createDirectories(directory.getParent());
    }
    var temporary = Files.createTempDirectory(directory.getParent(), null);
    var ignore = temporary.resolve(".gitignore");
    try {
      Files.writeString(ignore, "*\n");
      Files.move(temporary, directory, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException error) {
      Files.deleteIfExists(ignore);
      Files.deleteIfExists(temporary);
      // Another process may have been faster.
      if (!Files.exists(directory)) {
        throw error;
      }
    }
  }
}
