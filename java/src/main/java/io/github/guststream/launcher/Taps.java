// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.storm.task.TopologyContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the supervisor's requests for samples of tuples. internal/control/tap/files.go describes the files. */
final class Taps {
    private static final Logger LOG = LoggerFactory.getLogger(Taps.class);
    private static final String REQUEST = ".request";
    private static final int MAX_OPEN = 8;
    private static final long POLL = TimeUnit.MILLISECONDS.toNanos(200);

    private final Path dir;
    private final List<TopologyContext> tasks = new CopyOnWriteArrayList<>();
    private final List<Tap> open = new ArrayList<>();

    private Taps(Path dir) {
        this.dir = dir;
    }

    static Taps start(Path dir) throws IOException {
        Taps taps = new Taps(Files.createDirectories(dir, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"))));
        Thread thread = new Thread(taps::run, "gust-taps");
        thread.setDaemon(true);
        thread.start();
        return taps;
    }

    void add(TopologyContext task) {
        tasks.add(task);
    }

    /** Storm ends the worker if a thread dies of an exception. */
    private void run() {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                answerFinished();
                takeRequests();
            } catch (IOException | RuntimeException e) {
                LOG.warn("A tap could not be served.", e);
            }
            LockSupport.parkNanos(POLL);
        }
    }

    private void takeRequests() throws IOException {
        String[] names = dir.toFile().list();
        for (int i = 0; names != null && i < names.length; i++) {
            if (names[i].endsWith(REQUEST)) {
                String[] words = new String(Files.readAllBytes(dir.resolve(names[i])), StandardCharsets.US_ASCII).split(" ");
                Files.deleteIfExists(dir.resolve(names[i]));
                begin(names[i].substring(0, names[i].length() - REQUEST.length()), words);
            }
        }
    }

    private void begin(String id, String[] words) throws IOException {
        if (words.length != 5 || !words[0].equals("1")) {
            throw new IOException("the request is damaged, or of a newer release");
        }
        if (open.size() >= MAX_OPEN) {
            answer(open.get(0));
        }
        String component = URLDecoder.decode(words[1], StandardCharsets.UTF_8);
        List<TopologyContext> chosen = tasks.stream().filter(task -> task.getThisComponentId().equals(component)).collect(Collectors.toList());
        Tap tap = new Tap(id, chosen, URLDecoder.decode(words[2], StandardCharsets.UTF_8), Integer.parseInt(words[3]), Long.parseLong(words[4]));
        open.add(tap);
        tap.open();
    }

    private void answerFinished() throws IOException {
        for (Tap tap : List.copyOf(open)) {
            if (tap.isFinished()) {
                answer(tap);
            }
        }
    }

    private void answer(Tap tap) throws IOException {
        open.remove(tap);
        byte[] text = tap.close().getBytes(StandardCharsets.UTF_8);
        Path part = Files.write(Files.createTempFile(dir, tap.id, ".part"), text);
        Files.move(part, dir.resolve(tap.id + ".answer"), StandardCopyOption.ATOMIC_MOVE);
    }
}
