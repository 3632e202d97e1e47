package io.quorate.e2e.http;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;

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

/** A Chromium without a window, used as a person uses it. Each step waits until it can be done. */
final class Browser implements AutoCloseable {
    /** Whether the pictures of {@code docs/operations/console.md} are made anew. */
    static final boolean TAKE_SCREENSHOTS = Boolean.getBoolean("quorate.console.pictures");

    private final ChromeDriver driver;
    private final Path downloads;

    Browser(Path downloads) {
        this.downloads = downloads;
        var options = new ChromeOptions().setBinary(Binaries.chromium().toFile());
        // Its sandbox does not start as root. It finds no name but the one that stands for a
        // stranger.
        options.addArguments(
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--no-proxy-server",
                "--hide-scrollbars",
                "--disable-lcd-text",
                "--host-resolver-rules=MAP stranger.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE"
                        + " 127.0.0.1");
        var service =
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(Binaries.chromedriver().toFile())
                        .usingPort(Member.freePort())
                        .withTimeout(Duration.ofSeconds(90));
        this.driver = new ChromeDriver(service.build(), options);
        driver.executeCdpCommand(
                "Browser.setDownloadBehavior",
                Map.of("behavior", "allow", "downloadPath", downloads.toString()));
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

    /** Goes there; the page stays when the address differs behind the # alone. */
    Browser open(String url) {
        driver.get(url);
        return this;
    }

    Browser reload() {
        driver.navigate().refresh();
        return this;
    }

    /** Clicks the first button or link that has this text, or a part with it. */
    Browser click(String text) {
        By by =
                By.xpath(
                        "//*[self::a or self::button[not(@disabled)]][descendant-or-self::*[normalize-space()='%s']]"
                                .formatted(text));
        return retry("click " + text, () -> driver.findElement(by).click());
    }

    /** Types over what a field has. */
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
        return awaitCondition(selector + " has " + text, () -> text(selector).contains(text));
    }

    /** The text of all that match, with one blank for any white space. */
    String text(String selector) {
        String script =
                "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('"
                        + " ')";
        return driver.executeScript(script, selector).toString().replaceAll("\\s+", " ");
    }

    /** The value of an expression of JavaScript; a promise is waited for. */
    Object eval(String expression) {
        return driver.executeScript("return " + expression);
    }

    Browser awaitCondition(String description, BooleanSupplier condition) {
        Cluster.await(
                condition, () -> ": " + description + "\n" + text("body") + "\n" + consoleErrors());
        return this;
    }

    /** Waits for a download whose name ends so. */
    Path awaitDownload(String suffix) {
        Supplier<Optional<Path>> file =
                () ->
                        Stream.of(downloads.toFile().list())
                                .filter(name -> name.endsWith(suffix))
                                .map(downloads::resolve)
                                .filter(path -> path.toFile().length() > 0)
                                .findAny();
        awaitCondition("a download", () -> file.get().isPresent());
        return file.get().orElseThrow();
    }

    /** Errors of scripts and breaches of the content policy, since the last call. */
    List<String> consoleErrors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .filter(line -> !line.contains("Failed to load resource"))
                .toList();
    }

    /** Takes a picture for the manual, in light and in dark, where that is asked for. */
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
