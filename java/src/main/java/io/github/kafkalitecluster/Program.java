package io.github.kafkalitecluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Unpacks the broker's program and Node.js from the class path. */
final class Program {
    static final String OWN_NODE_ADVICE = "To use your own Node.js (22.19 or later), set the environment variable"
            + " KAFKA_LITE_NODE or the system property kafka.lite.node to its path.";

    private static final String SET_CACHE =
            "Set the environment variable KAFKA_LITE_CACHE or the system property kafka.lite.cache";
    private static final String CACHE_ADVICE = SET_CACHE + " to a new directory that only you can write to.";
    private static final boolean IS_UNIX =
            FileSystems.getDefault().supportedFileAttributeViews().contains("unix");
    private static final int STICKY = 01000;
    private static final int GROUP_WRITE = 020;
    private static final int OTHERS_WRITE = 02;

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
            Path node = unpack(resource);
            // Set the permission again, because some CI caches lose it.
            if (Files.isExecutable(node) || node.toFile().setExecutable(true) && Files.isExecutable(node)) {
                return node;
            }
            throw new ClusterException("Cannot execute " + node + ". Its file system is probably mounted with noexec."
                    + " " + SET_CACHE + " to a directory that allows programs.");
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
        String hash = read(resource + ".sha256").substring(0, 32);
        Path entry = Path.of(hash, resource.substring(resource.lastIndexOf('/') + 1));
        try {
            Path file = openCache(entry).resolve(entry);
            Path directory = Files.createDirectories(file.getParent(), mode("rwxr-xr-x"));
            requireTrusted(directory, false);
            if (!Files.exists(file)) {
                try (var lock = FileChannel.open(directory.resolve("lock"), Set.of(CREATE, WRITE), mode("rw-------"))) {
                    lock.lock();
                    if (!Files.exists(file)) {
                        copy(resource, file);
                    }
                }
            }
            requireTrusted(file, false);
            return file;
        } catch (IOException error) {
            throw new ClusterException("Cannot unpack " + resource + ": " + error + ". " + CACHE_ADVICE, null, error);
        }
    }

    private static void copy(String resource, Path file) throws IOException {
        Path partial = file.resolveSibling("partial");
        Files.deleteIfExists(partial);
        try (InputStream content = Program.class.getResourceAsStream(resource);
                var copy = FileChannel.open(partial, Set.of(CREATE_NEW, WRITE), mode("rwxr-xr-x"))) {
            content.transferTo(Channels.newOutputStream(copy));
            copy.force(true);
        }
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Chooses the cache for an entry, creates its directory, and checks its owner. */
    private static Path openCache(Path entry) throws IOException {
        Optional<Path> configured = setting("kafka.lite.cache").map(Path::of).map(Path::toAbsolutePath);
        Path cache = configured.orElse(Path.of(System.getProperty("user.home"), ".cache", "kafka-lite-cluster"));
        // The home of a user with neither a passwd entry nor $HOME is "?".
        boolean isUsable = configured.isPresent() || cache.isAbsolute() && existsOrCanBeCreated(cache.resolve(entry));
        if (!isUsable) {
            String name = "kafka-lite-cluster-" + (IS_UNIX ? userId() : "cache");
            cache = Path.of(System.getProperty("java.io.tmpdir"), name).toAbsolutePath();
        }
        if (!Files.isDirectory(cache)) {
            Files.createDirectories(cache, mode(isUsable ? "rwxr-xr-x" : "rwx------"));
        }
        requireTrusted(cache, true);
        return cache;
    }

    private static boolean existsOrCanBeCreated(Path file) {
        Path existing = file;
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        return existing.equals(file) || Files.isDirectory(existing) && Files.isWritable(existing);
    }

    /** Rejects a path whose content a user other than this one and root could replace. */
    private static void requireTrusted(Path path, boolean isCacheRoot) throws IOException {
        if (!IS_UNIX) {
            return;
        }
        // The owner of a symbolic link counts too, because that user can point it elsewhere after this check.
        for (Object owner :
                List.of(Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS), Files.getAttribute(path, "unix:uid"))) {
            if (!owner.equals(0) && !owner.equals(userId())) {
                throw untrusted(path, "it belongs to another user (uid " + owner + ").");
            }
        }
        int mode = (int) Files.getAttribute(path, "unix:mode");
        int forbidden = GROUP_WRITE | OTHERS_WRITE;
        if (isCacheRoot) {
            // Users create this directory themselves. With umask 002, each has a private group of the same name.
            var attributes = Files.readAttributes(path, PosixFileAttributes.class);
            boolean hasPrivateGroup =
                    attributes.group().getName().equals(attributes.owner().getName());
            forbidden = (mode & STICKY) != 0 ? 0 : hasPrivateGroup ? OTHERS_WRITE : forbidden;
        }
        if ((mode & forbidden) != 0) {
            throw untrusted(path, "other users can write to it.");
        }
    }

    private static ClusterException untrusted(Path path, String reason) {
        return new ClusterException(
                "Refusing to run a program from " + path + ", because " + reason + " " + CACHE_ADVICE);
    }

    private static int userId() {
        return (int) new UnixSystem().getUid();
    }

    /** Returns the permissions for a new file, so that a generous umask does not let others write to it. */
    private static FileAttribute<?>[] mode(String permissions) {
        var attribute = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
        return IS_UNIX ? new FileAttribute<?>[] {attribute} : new FileAttribute<?>[0];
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
