package io.quorate.api.http.hpack;

import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

/**
 * Decodes HPACK's Huffman code (RFC 7541 §5.2 and appendix B).
 *
 * <p>The code is canonical: codes of equal length are consecutive integers in symbol order, and
 * continue from the codes of the next shorter length. The lengths alone therefore define the code,
 * and a symbol is found by comparing the next bits with the first code of each length.
 */
final class HuffmanDecoder {
    private static final int EOS = 256;
    private static final int MAX_CODE_BITS = 30;

    /** The code length in bits of the symbols 0 to 255, followed by that of EOS. */
    private static final byte[] CODE_LENGTHS = {
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28,
        28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
        6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6,
        5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
        13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
        7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5,
        6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,
        24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23,
        21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,
        19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,
        26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        30
    };

    /** The symbols, ordered by code. */
    private static final short[] SYMBOLS = new short[CODE_LENGTHS.length];

    /** For each code length, the index of its first symbol in {@link #SYMBOLS}. */
    private static final int[] FIRST_SYMBOL_INDEX = new int[MAX_CODE_BITS + 1];

    /** For each code length, its last code plus one, left-aligned in 32 bits. */
    private static final long[] CODE_UPPER_BOUND = new long[MAX_CODE_BITS + 1];

    private static final int[] FIRST_CODE = new int[MAX_CODE_BITS + 1];

    static {
        int code = 0;
        int nextSymbol = 0;
        for (int length = 1; length <= MAX_CODE_BITS; length++) {
            code <<= 1;
            FIRST_CODE[length] = code;
            FIRST_SYMBOL_INDEX[length] = nextSymbol;
            for (int symbol = 0; symbol < CODE_LENGTHS.length; symbol++) {
                if (CODE_LENGTHS[symbol] == length) {
                    SYMBOLS[nextSymbol++] = (short) symbol;
                    code++;
                }
            }
            CODE_UPPER_BOUND[length] = (long) code << 32 - length;
        }
    }

    private HuffmanDecoder() {}

    /**
     * Decodes {@code length} bytes into the target array, which must hold at least {@code 8 *
     * length / 5} bytes.
     *
     * @return the number of decoded bytes
     * @throws Http2ConnectionException COMPRESSION_ERROR if the input contains EOS, or if its
     *     padding is longer than 7 bits or is not a prefix of EOS (RFC 7541 §5.2)
     */
    static int decode(byte[] source, int offset, int length, byte[] target)
            throws Http2ConnectionException {
        long bits = 0;
        int bitCount = 0;
        int position = offset;
        int end = offset + length;
        int decodedLength = 0;
        while (true) {
            while (bitCount <= 32 && position < end) {
                bits |= (source[position++] & 255L) << 56 - bitCount;
                bitCount += 8;
            }
            if (bitCount < 5) {
                break;
            }
            long nextBits = bits >>> 32;
            int codeBits = 5;
            while (codeBits <= MAX_CODE_BITS && nextBits >= CODE_UPPER_BOUND[codeBits]) {
                codeBits++;
            }
            if (codeBits > bitCount || codeBits > MAX_CODE_BITS) {
                break;
            }
            int code = (int) (nextBits >>> 32 - codeBits);
            int symbol = SYMBOLS[FIRST_SYMBOL_INDEX[codeBits] + code - FIRST_CODE[codeBits]];
            if (symbol == EOS) {
                throw malformed();
            }
            target[decodedLength++] = (byte) symbol;
            bits <<= codeBits;
            bitCount -= codeBits;
        }
        boolean validPadding = bitCount < 8 && bits == (bitCount == 0 ? 0 : -1L << 64 - bitCount);
        if (!validPadding) {
            throw malformed();
        }
        return decodedLength;
    }

    private static Http2ConnectionException malformed() {
        return new Http2ConnectionException(
                Http2ErrorCode.COMPRESSION_ERROR, "malformed Huffman string");
    }
}
