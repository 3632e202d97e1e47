/**
 * The interface between the server and its optional HTTP extensions, such as the v2 API and the
 * console. The server loads each {@link HttpExtension} as a service and passes it an {@link
 * ExtensionHost}.
 */
package io.quorate.engine.service.extension;
