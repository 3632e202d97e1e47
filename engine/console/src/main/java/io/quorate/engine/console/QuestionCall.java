package io.quorate.engine.console;

import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The request of a question. It is answered in a thread of its own, so that the connection goes on
 * reading and notices when the page has given it up.
 */
final class QuestionCall implements HttpCall {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.console");
    private static final int BODY_BYTES_MAX = 256 << 10;
    private static final ReplyHead OK = new ReplyHead(200, Json.TYPE);

    private final Desk desk;
    private final Question question;
    private final HttpRequest request;
    private final HttpReply reply;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();

    /** A flag and no interrupt, which would close the files of the store. */
    private volatile boolean gone;

    QuestionCall(Desk desk, Question question, HttpRequest request, HttpReply reply) {
        this.desk = desk;
        this.question = question;
        this.request = request;
        this.reply = reply;
    }

    @Override
    public void body(byte[] bytes, int offset, int length) {
        body.write(bytes, offset, Math.min(length, BODY_BYTES_MAX + 1 - body.size()));
    }

    @Override
    public void end() {
        Thread.ofVirtual().name("console").start(this::answer);
    }

    private void answer() {
        try {
            if (body.size() > BODY_BYTES_MAX) {
                throw new Refusal(400, "the question is too long; use etcdctl for such keys");
            }
            Arguments arguments = Arguments.parse(body.toString(StandardCharsets.UTF_8));
            reply.send(OK, desk.answer(question, request, arguments, () -> gone));
        } catch (Refusal refusal) {
            refusal.sendTo(reply);
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "the console failed to answer", e);
            new Refusal(500, "the member failed to answer; its log says why").sendTo(reply);
        }
    }

    @Override
    public void writable() {
        // An answer is sent in one piece.
    }

    @Override
    public void gone() {
        gone = true;
    }
}
