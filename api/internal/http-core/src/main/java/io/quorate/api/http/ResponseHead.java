package io.quorate.api.http;

/**
 * Status and header fields of an answer, without those that the connection adds: the date, and what
 * tells the length of the body.
 *
 * @param status 200 to 599; or 101 on HTTP/1, whose connection then speaks what the client asked
 *     for: bytes go both ways as they are until one side ends it
 */
public record ResponseHead(int status, HeaderFields fields) {
    /** What the status means, as Go's servers say it. */
    public String reasonPhrase() {
        return switch (status) {
            case 101 -> "Switching Protocols";
            case 200 -> "OK";
            case 201 -> "Created";
            case 204 -> "No Content";
            case 301 -> "Moved Permanently";
            case 307 -> "Temporary Redirect";
            case 400 -> "Bad Request";
            case 401 -> "Unauthorized";
            case 403 -> "Forbidden";
            case 404 -> "Not Found";
            case 405 -> "Method Not Allowed";
            case 409 -> "Conflict";
            case 410 -> "Gone";
            case 412 -> "Precondition Failed";
            case 415 -> "Unsupported Media Type";
            case 421 -> "Misdirected Request";
            case 429 -> "Too Many Requests";
            case 431 -> "Request Header Fields Too Large";
            case 500 -> "Internal Server Error";
            case 501 -> "Not Implemented";
            case 503 -> "Service Unavailable";
            case 504 -> "Gateway Timeout";
            case 505 -> "HTTP Version Not Supported";
            default -> "status code " + status;
        };
    }
}
