package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** A browser for all tests of a class, and the steps that the console's tests share. */
abstract class ConsoleFixture {
    @RegisterExtension static final Members SHARED = Members.perClass();

    static final String PASSWORD = "pw";
    static final String SEARCH = "input[type=search]";

    static Browser browser;

    /** The members of one test. */
    @RegisterExtension final Members members = Members.perTest();

    @BeforeAll
    static void openBrowser() {
        browser = new Browser(SHARED.newDirectory("downloads"));
    }

    @AfterAll
    static void closeBrowser() {
        if (browser != null) browser.close();
    }

    @AfterEach
    void assertNoScriptErrors() {
        browser.open("about:blank").useDesktopSize();
        assertEquals(List.of(), browser.consoleErrors());
    }

    /** Loads a new page. */
    static Browser open(Member member, String screen) {
        return browser.open("about:blank")
                .open("http://" + member.endpoint() + "/console/#" + screen);
    }

    static Browser submitLogin(String user, String password) {
        return browser.type("[name=user]", user).type("[name=password]", password + Keys.ENTER);
    }

    static Browser logIn(String user) {
        return submitLogin(user, PASSWORD).awaitAbsent(".login");
    }

    /** Confirms the open dialog, and waits until it has closed. */
    static Browser confirm(String label) {
        return browser.click(label).awaitAbsent("dialog");
    }

    /** Enables authentication. The user alice has the role app, which can read {@code /app/}. */
    static JsonClient enableAuth(Member member) {
        var client = new JsonClient(member);
        for (String name : List.of("root", "alice")) {
            client.post("/v3/auth/user/add", "{'name':'%s','password':'%s'}", name, PASSWORD);
        }
        client.post("/v3/auth/role/add", "{'name':'app'}");
        client.post(
                "/v3/auth/role/grant",
                "{'name':'app','perm':{'permType':'READ','key':'%s','range_end':'%s'}}",
                base64("/app/"),
                base64("/app0"));
        client.post("/v3/auth/user/grant", "{'user':'alice','role':'app'}");
        client.post("/v3/auth/user/grant", "{'user':'root','role':'root'}");
        client.post("/v3/auth/enable", "{}");
        return client.logIn("root", PASSWORD);
    }

    /** Wraps the page's {@code fetch} in a JavaScript function of {@code (send, url, options)}. */
    static void interceptRequests(String function) {
        browser.eval(
                "void (fetch = (send => (url, options) => (%s)(send, url, options))(fetch.bind(window)))"
                        .formatted(function));
    }

    /** Holds back the page's requests to a URL until it calls {@code release()}. */
    static void holdRequests(String url) {
        browser.eval("void (window.held = new Promise(resolve => (window.release = resolve)))");
        interceptRequests(
                "async (send, url, options) => (url === '%s' && await held, send(url, options))"
                        .formatted(url));
    }

    /** Waits until all matching elements are in the window and show all of their content. */
    static void awaitUncut(String selector) {
        browser.awaitTrue(
                "(all => all.length > 0 && all.every(e => e.getBoundingClientRect().right <= innerWidth && e.scrollWidth <= e.clientWidth))([...document.querySelectorAll('%s')])"
                        .formatted(selector));
    }

    /** Converts text to a string with one character per byte. */
    static String utf8(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Installs a plugin from its module, and returns the flag with which a member finds it. */
    static String installPlugin(Path directory, String pathInProject) {
        String pluginsDir = "--plugins-dir=" + directory.resolve("plugins");
        Path plugin = Path.of(System.getProperty("quorate.base"), pathInProject);
        Exec.run(Binaries.quorate(), "plugins", pluginsDir, "install", plugin).output();
        return pluginsDir;
    }

    /** Checks on a phone that no cell of a table is off the screen. */
    static void assertTablesFitAPhone() {
        browser.resize(390, 800);
        browser.awaitTrue(
                "[...document.querySelectorAll('td')].every(td => td.getBoundingClientRect().right <= 390)");
        browser.useDesktopSize();
    }
}
