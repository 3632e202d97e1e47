package io.quorate.api.http;

/**
 * The status and header fields of a response, excluding the fields that the connection adds: {@code
 * Date} and those that delimit the body.
 *
 * @param status 200 to 599, or 101 on HTTP/1.1. After 101 the connection switches protocols, and
 *     bytes pass through unframed in both directions until one side closes it
 * @param fields the header fields
 */
public record ResponseHead(int status, HeaderFields fields) {
    /** Returns the reason phrase that Go's HTTP server uses for the status. */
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
            case 408 -> "Request Timeout";
            case 409 -> "Conflict";
            case 410 -> "Gone";
            case 412 -> "Precondition Failed";
            case 413 -> "Request Entity Too Large";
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
