package io.quorate.e2e.http;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import org.openqa.selenium.By;
import org.openqa.selenium.ElementNotInteractableException;
import org.openqa.selenium.Keys;
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Drives a headless Chromium as a user would. Each action waits until its element is available. */
final class Browser implements AutoCloseable {
    /** Whether to regenerate the screenshots of {@code docs/operations/console.md}. */
    static final boolean TAKE_SCREENSHOTS = Boolean.getBoolean("quorate.console.screenshots");

    private final ChromeDriver driver;
    private final Path downloadDirectory;

    Browser(Path downloadDirectory) {
        this.downloadDirectory = downloadDirectory;
        var options = new ChromeOptions().setBinary(Binaries.chromium().toFile());
        // The sandbox is disabled because it cannot start as root. The only host name that resolves
        // is other-origin.test, which tests use as a cross-origin host.
        options.addArguments(
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--no-proxy-server",
                "--hide-scrollbars",
                "--disable-lcd-text",
                "--host-resolver-rules=MAP other-origin.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE"
                        + " 127.0.0.1");
        var service =
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(Binaries.chromedriver().toFile())
                        .usingPort(Member.freePort())
                        .withTimeout(Duration.ofSeconds(90));
        this.driver = new ChromeDriver(service.build(), options);
        driver.executeCdpCommand(
                "Browser.setDownloadBehavior",
                Map.of("behavior", "allow", "downloadPath", downloadDirectory.toString()));
        useDesktopSize();
    }

    void useDesktopSize() {
        resize(1280, 860);
    }

    void resize(int width, int height) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    /** Navigates to a URL. The page is not reloaded if only the fragment changes. */
    Browser open(String url) {
        driver.get(url);
        return this;
    }

    Browser reload() {
        driver.navigate().refresh();
        return this;
    }

    /** Runs the steps while another tab is in the foreground. */
    Browser inBackground(Runnable steps) {
        Object tab =
                driver.executeCdpCommand("Target.createTarget", Map.of("url", "about:blank"))
                        .get("targetId");
        try {
            awaitTrue("document.hidden");
            steps.run();
        } finally {
            driver.executeCdpCommand("Target.closeTarget", Map.of("targetId", tab));
            driver.executeCdpCommand("Page.bringToFront", Map.of());
        }
        return awaitTrue("!document.hidden");
    }

    /** Clicks the first link or enabled button that has this text, or a descendant with it. */
    Browser click(String text) {
        By by =
                By.xpath(
                        "//*[self::a or self::button[not(@disabled)]][descendant-or-self::*[normalize-space()='%s']]"
                                .formatted(text));
        return retry("click " + text, () -> driver.findElement(by).click());
    }

    /** Clicks the first element that matches a CSS selector. */
    Browser clickOn(String selector) {
        return retry(
                "click " + selector, () -> driver.findElement(By.cssSelector(selector)).click());
    }

    /** Selects a file in the file input. */
    Browser upload(Path file) {
        By input = By.cssSelector("input[type=file]");
        return retry("select " + file, () -> driver.findElement(input).sendKeys(file.toString()));
    }

    Browser awaitAbsent(String selector) {
        return awaitCondition(
                selector + " is absent",
                () -> driver.findElements(By.cssSelector(selector)).isEmpty());
    }

    /** Replaces the contents of an input field. */
    Browser type(String selector, String text) {
        return retry(
                "type in " + selector,
                () ->
                        driver.findElement(By.cssSelector(selector))
                                .sendKeys(Keys.chord(Keys.CONTROL, "a"), text));
    }

    Browser press(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
        return this;
    }

    Browser awaitText(String text) {
        return awaitText("body", text);
    }

    Browser awaitText(String selector, String text) {
        return awaitCondition(selector + " contains " + text, () -> text(selector).contains(text));
    }

    /** Returns the text of all matching elements, with white space collapsed. */
    String text(String selector) {
        String script =
                "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('"
                        + " ')";
        return driver.executeScript(script, selector).toString().replaceAll("\\s+", " ");
    }

    /** Evaluates a JavaScript expression, and awaits the result if it is a promise. */
    Object eval(String expression) {
        return driver.executeScript("return " + expression);
    }

    /** Waits until a JavaScript expression is true. */
    Browser awaitTrue(String expression) {
        return awaitCondition(expression, () -> Boolean.TRUE.equals(eval(expression)));
    }

    Browser awaitCondition(String description, BooleanSupplier condition) {
        Wait.until(
                condition::getAsBoolean,
                () -> ": " + description + "\n" + text("body") + "\n" + consoleErrors());
        return this;
    }

    /** Waits for a download whose file name has this suffix. */
    Path awaitDownload(String suffix) {
        Supplier<Optional<Path>> findDownload =
                () ->
                        Stream.of(downloadDirectory.toFile().list())
                                .filter(name -> name.endsWith(suffix))
                                .map(downloadDirectory::resolve)
                                .filter(path -> path.toFile().length() > 0)
                                .findAny();
        awaitCondition("a download", () -> findDownload.get().isPresent());
        return findDownload.get().orElseThrow();
    }

    /** Returns the script errors and Content Security Policy violations since the last call. */
    List<String> consoleErrors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .filter(line -> !line.contains("Failed to load resource"))
                .toList();
    }

    /** Saves light and dark screenshots for the documentation, if enabled. */
    Browser screenshot(String name) throws IOException {
        if (!TAKE_SCREENSHOTS) return this;
        Path directory =
                Files.createDirectories(
                        Path.of(System.getProperty("quorate.base"), "docs/operations/console"));
        for (String scheme : List.of("dark", "light")) {
            driver.executeCdpCommand(
                    "Emulation.setEmulatedMedia",
                    Map.of(
                            "features",
                            List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
            Files.write(
                    directory.resolve(name + "-" + scheme + ".png"),
                    driver.getScreenshotAs(OutputType.BYTES));
        }
        return this;
    }

    private Browser retry(String description, Runnable step) {
        return awaitCondition(
                description,
                () -> {
                    try {
                        step.run();
                        return true;
                    } catch (NoSuchElementException
                            | StaleElementReferenceException
                            | ElementNotInteractableException notReadyYet) {
                        return false;
                    }
                });
    }

    @Override
    public void close() {
        driver.quit();
    }
}
