package io.github.kafkalitecluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Unpacks the broker's program and Node.js from the class path. */
final class Program {
    static final String OWN_NODE_ADVICE = "To use your own Node.js (22.19 or later), set the environment variable"
            + " KAFKA_LITE_NODE or the system property kafka.lite.node to its path.";

    private Program() {}

    /** Returns the words that start {@code kafka-lite-cluster}. They do not depend on PATH. */
    static List<String> command() {
        return List.of(
                setting("kafka.lite.node").orElseGet(() -> unpackNode().toString()),
                unpack("program/main.cjs").toString());
    }

    private static Path unpackNode() {
        String system = System.getProperty("os.name").toLowerCase(Locale.ROOT).split(" ")[0];
        String architecture = System.getProperty("os.arch");
        String platform = system.replace("mac", "macos") + "-"
                + architecture.replaceAll("^(amd64|x86_64)$", "x64").replace("aarch64", "arm64");
        String resource = "node/" + platform + (system.equals("windows") ? "/node.exe" : "/node");
        if (Program.class.getResource(resource) != null) {
            return unpack(resource);
        }
        String artifact = read("program/node-artifacts.txt")
                .lines()
                .filter(line -> line.endsWith(":" + platform))
                .findAny()
                .orElseThrow(() -> new ClusterException(
                        "kafka-lite-cluster has no Node.js for " + platform + ". " + OWN_NODE_ADVICE));
        throw new ClusterException("The class path has no Node.js for " + platform + ". In Gradle, add"
                + " testRuntimeOnly(\"" + artifact + "\"). " + OWN_NODE_ADVICE);
    }

    /** Copies a resource to the cache, once for each content. Other JVMs wait for the copy, and never see a part. */
    private static synchronized Path unpack(String resource) {
        Path directory = cache().resolve(read(resource + ".sha256").substring(0, 32));
        Path file = directory.resolve(resource.substring(resource.lastIndexOf('/') + 1));
        if (Files.exists(file)) {
            return file;
        }
        try (var lock = FileChannel.open(Files.createDirectories(directory).resolve("lock"), CREATE, WRITE)) {
            lock.lock();
            if (!Files.exists(file)) {
                Path partial = directory.resolve("partial");
                try (InputStream content = Program.class.getResourceAsStream(resource);
                        var copy = FileChannel.open(partial, CREATE, WRITE, TRUNCATE_EXISTING)) {
                    content.transferTo(Channels.newOutputStream(copy));
                    copy.force(true);
                }
                partial.toFile().setExecutable(true, false);
                Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
            }
            return file;
        } catch (IOException error) {
            String advice = "Set the environment variable KAFKA_LITE_CACHE or the system property kafka.lite.cache"
                    + " to a directory that you can write to.";
            throw new ClusterException("Cannot unpack " + file + ": " + error + ". " + advice, null, error);
        }
    }

    /** Never uses the shared temporary directory, because another user could put a program there. */
    private static Path cache() {
        Path home = Path.of(System.getProperty("user.home"));
        // A container's user may have no home. Maven and Gradle then write to the working directory too.
        Path parent = Files.isWritable(home) ? home : Path.of("");
        return setting("kafka.lite.cache")
                .map(Path::of)
                .orElse(parent.resolve(".cache").resolve("kafka-lite-cluster"))
                .toAbsolutePath();
    }

    /** Reads a system property, or else the environment variable of the same name. */
    private static Optional<String> setting(String name) {
        String variable = System.getenv(name.toUpperCase(Locale.ROOT).replace('.', '_'));
        return Optional.ofNullable(System.getProperty(name, variable)).filter(value -> !value.isBlank());
    }

    private static String read(String resource) {
        try (InputStream content = Program.class.getResourceAsStream(resource)) {
            return new String(content.readAllBytes(), UTF_8);
        } catch (IOException error) {
            throw new ClusterException("Cannot read " + resource + " from the class path.", null, error);
        }
    }
}
