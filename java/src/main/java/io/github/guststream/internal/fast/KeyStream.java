// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes the ids of trees and edges from AES in counter mode, as Storm does since 3.1. Whoever could predict them from those that he has seen
 * could ack or fail other trees. The threads share the cipher, which is slow to set up, and each takes a few hundred ids at a time.
 */
final class KeyStream {
    private static final int BUFFER_BYTES = 4096;
    private static final int BLOCK_BYTES = 16;
    private static final byte[] ZEROS = new byte[BUFFER_BYTES];
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final ThreadLocal<KeyStream> OWN = ThreadLocal.withInitial(KeyStream::new);
    /** The class guards it. */
    private static final Cipher CIPHER = newCipher();

    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position = BUFFER_BYTES;

    private KeyStream() {}

    static long next() {
        KeyStream own = OWN.get();
        if (own.position == BUFFER_BYTES) {
            fill(own.buffer);
            own.position = 0;
        }
        long id = (long) LONGS.get(own.buffer, own.position);
        own.position += Long.BYTES;
        return id;
    }

    private static synchronized void fill(byte[] buffer) {
        try {
            CIPHER.update(ZEROS, 0, BUFFER_BYTES, buffer, 0);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("make the ids of tuple trees", e);
        }
    }

    private static Cipher newCipher() {
        byte[] key = new byte[BLOCK_BYTES];
        new SecureRandom().nextBytes(key);
        try {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            // The key is used only here, so the counter may begin at zero.
            cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, "AES"), new IvParameterSpec(new byte[BLOCK_BYTES]));
            return cipher;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("set up AES for the ids of tuple trees", e);
        }
    }
}
