// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.net.SocketTimeoutException;

/** One connection to the state server, greeted. One request at a time; an IOException means that the server is away. */
final class Connection implements AutoCloseable {
    static final int HELLO = 1;
    static final int OPEN = 2;
    static final int PREPARE = 3;
    static final int COMMIT = 4;
    static final int WRITE = 5;
    static final int ROLLBACK = 6;
    static final int GET = 7;
    static final int ITERATE = 8;
    static final int DROP = 9;
    static final int EMPTYING = 13;
    static final int ABANDONING = 14;

    private static final int MAGIC = 0x54535547; // "GUST"
    private static final int VERSION = 1;
    private static final int ANSWER = 128;
    private static final int PROGRESS = 254;
    private static final int WANTS_PROGRESS = 1; // a flag of the hello
    private static final int READS_WHILE_LOADING = 2; // another one
    private static final int ERROR = 255;
    private static final int HEADER = 9;
    private static final int LONGEST = 256 << 20;

    private final SocketChannel channel;
    private final Selector selector;
    private final SelectionKey key;
    private final ByteBuffer piece = ByteBuffer.allocateDirect(32 << 10).order(ByteOrder.LITTLE_ENDIAN);
    private int request;

    /** Connects and greets. */
    Connection(String path, Patience patience) throws IOException {
        channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            channel.connect(UnixDomainSocketAddress.of(path));
            channel.configureBlocking(false);
            selector = Selector.open();
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
        try {
            key = channel.register(selector, SelectionKey.OP_READ);
            int version = call(HELLO, new Body().int32(MAGIC).int16(VERSION).number(WANTS_PROGRESS | READS_WHILE_LOADING), patience).int16();
            if (version != VERSION) {
                throw new StateException(StateException.Reason.VERSION,
                        "the state server speaks version " + version + " of its protocol, this client " + VERSION);
            }
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Sends a request and gives back the fields of its answer. */
    Body call(int type, Body body, Patience patience) throws IOException {
        return call(type, body, null, patience);
    }

    /** Sends a request whose body ends with the batch of some changes, unless those are null. */
    Body call(int type, Body body, Changes tail, Patience patience) throws IOException {
        long size = 5L + body.length() + (tail == null ? 0 : tail.batchLength());
        if (size > LONGEST) {
            throw new StateException(StateException.Reason.TOO_LARGE, "a message of " + size + " bytes to the state server; it takes " + LONGEST);
        }
        request++;
        piece.clear().putInt((int) size).put((byte) type).putInt(request);
        send(body.array(), 0, body.length(), patience);
        if (tail != null) {
            tail.writeBatch((data, start, count) -> send(data, start, count, patience));
        }
        flush(patience);
        piece.clear().limit(0);
        while (true) {
            fill(HEADER, patience);
            int length = piece.getInt();
            int answer = piece.get() & 0xFF;
            int answered = piece.getInt();
            if (length < 5 || length > LONGEST) {
                throw malformed("announces a message of " + length + " bytes");
            }
            byte[] fields = new byte[length - 5];
            receive(fields, patience);
            if (answered != request) {
                throw malformed("answers request " + answered + ", not " + request);
            }
            Body out = new Body(fields);
            if (answer == ANSWER + type) {
                return out;
            }
            if (answer == ERROR) {
                int code = out.int16();
                throw new StateException(StateException.Reason.of(code), out.text());
            }
            if (answer != PROGRESS) {
                throw malformed("answers request of type " + type + " with a message of type " + answer);
            }
            long steps = out.int64();
            patience.noticed(steps, out.text());
        }
    }

    static StateException malformed(String what) {
        return new StateException(StateException.Reason.MALFORMED, "the state server " + what);
    }

    private void send(byte[] data, int start, int length, Patience patience) throws IOException {
        for (int done = 0; done < length;) {
            if (!piece.hasRemaining()) {
                flush(patience);
                piece.clear();
            }
            int n = Math.min(piece.remaining(), length - done);
            piece.put(data, start + done, n);
            done += n;
        }
    }

    private void flush(Patience patience) throws IOException {
        piece.flip();
        while (piece.hasRemaining()) {
            if (channel.write(piece) == 0) {
                await(SelectionKey.OP_WRITE, patience);
            }
        }
    }

    private void receive(byte[] out, Patience patience) throws IOException {
        for (int done = 0; done < out.length;) {
            if (!piece.hasRemaining()) {
                fill(1, patience);
            }
            int n = Math.min(piece.remaining(), out.length - done);
            piece.get(out, done, n);
            done += n;
        }
    }

    /** Reads until at least so many bytes are there. */
    private void fill(int least, Patience patience) throws IOException {
        piece.compact();
        while (piece.position() < least) {
            int n = channel.read(piece);
            if (n < 0) {
                throw new EOFException("the state server closed the connection");
            }
            if (n == 0) {
                await(SelectionKey.OP_READ, patience);
            }
        }
        piece.flip();
    }

    private void await(int operation, Patience patience) throws IOException {
        key.interestOps(operation);
        long left = patience.left();
        if (left <= 0) {
            throw new SocketTimeoutException("the state server does not answer");
        }
        selector.select(ready -> { }, Math.max(1, left / 1_000_000));
        if (Thread.currentThread().isInterrupted()) {
            throw new ClosedByInterruptException();
        }
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            selector.close();
        }
    }
}
