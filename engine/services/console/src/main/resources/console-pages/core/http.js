// HTTP requests that fail instead of waiting for a member that has stopped responding.
const TIMEOUT_MILLIS = 30_000;
const UNREACHABLE =
  'Cannot reach the member, or it does not answer. Check that it is running and has a leader, or open the console of another member.';

/**
 * Like fetch, but fails if the member sends nothing for timeoutMillis, unless that is 0.
 * Returns {ok, status, chunks}, where chunks yields the bytes of the body.
 */
export async function send(url, { signal, timeoutMillis = TIMEOUT_MILLIS, ...options }) {
  const stall = new AbortController();
  const receive = async step => {
    const timer = timeoutMillis && setTimeout(() => stall.abort(), timeoutMillis);
    try {
      return await step;
    } catch {
      throw Object.assign(new Error(UNREACHABLE), { isUnreachable: true });
    } finally {
      clearTimeout(timer);
    }
  };
  const signals = [stall.signal, signal].filter(Boolean);
  const { ok, status, body } = await receive(fetch(url, { ...options, signal: AbortSignal.any(signals) }));
  async function* read(reader) {
    try {
      for (let chunk; !(chunk = await receive(reader.read())).done; ) yield chunk.value;
    } finally {
      reader.cancel().catch(() => {});
    }
  }
  return { ok, status, chunks: read(body.getReader()) };
}

/** Parses a JSON response. Stops the download and throws the given message if it is larger than maxBytes. */
export async function readJson({ chunks }, maxBytes = 64 << 20, tooLargeMessage = 'The response is too large.') {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  for await (const chunk of chunks) {
    if ((bytes += chunk.length) > maxBytes) throw new Error(tooLargeMessage);
    text += decoder.decode(chunk, { stream: true });
  }
  return JSON.parse(text);
}

/** Parses a response that has one JSON value on each line. */
export async function* readJsonLines({ chunks }) {
  const decoder = new TextDecoder();
  let partialLine = '';
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = partialLine + lines[0];
    partialLine = lines.pop();
    for (const line of lines) yield JSON.parse(line);
  }
}
