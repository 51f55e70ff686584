// A browser tab for a suite, which fails a test on any script error, breach of the content security
// policy or request to another host.
import axe from "axe-core";
import assert from "node:assert/strict";
import { after, afterEach, before } from "node:test";
import type { Browser, Page } from "playwright-core";
import { becomes, eventually, PATIENCE_MS, type Agent } from "./agent";
import { launch } from "./chromium";

const DESKTOP = { width: 1280, height: 720 };
const SCREENSHOTS = process.env.LICTOR_SCREENSHOTS;

let browser: Promise<Browser> | undefined;
let openTabs = 0;

const overflows = () =>
  [...document.querySelectorAll("html, .stack, .section, .card, .body")].some(
    (box) => box.scrollWidth > box.clientWidth + 1,
  );

const cutTexts = () =>
  [...document.querySelectorAll("main [role=cell], main [data-row], main summary span")]
    .filter(
      (box) => box.scrollWidth > box.clientWidth + 1 || box.scrollHeight > box.clientHeight + 4,
    )
    .filter((box) => getComputedStyle(box).overflow === "hidden")
    .map((box) => box.textContent)
    // A row of a list has two lines, which no word of this length fits.
    .filter((text) => !/\S{80}/.test(text));

export class Tab {
  page!: Page;
  requests: string[] = [];
  private complaints: string[] = [];

  /** The agents run for as long as the suite; the page comes from the last. */
  constructor(
    private agents: Agent[],
    private base = "/ui/",
  ) {
    openTabs++;
    before(() => Promise.all([this.create(), ...agents.map((agent) => agent.start())]));
    afterEach(() => assert.deepEqual(this.complaints.splice(0), []));
    after(async () => {
      await Promise.all([this.page?.close(), ...agents.map((agent) => agent.remove())]);
      if (--openTabs === 0) await (await browser)?.close();
    });
  }

  get home(): string {
    return this.agents.at(-1)?.url + this.base;
  }

  private async create() {
    this.page = await (
      await (browser ??= launch())
    ).newPage({ viewport: DESKTOP, permissions: ["clipboard-read", "clipboard-write"] });
    this.page.setDefaultTimeout(PATIENCE_MS);
    this.page.on("pageerror", (error) => this.complaints.push(String(error.stack)));
    this.page.on("console", (message) => {
      if (/Content Security Policy|Trusted/.test(message.text()))
        this.complaints.push(message.text());
    });
    this.page.on("request", (request) => {
      this.requests.push(request.url());
      if (new URL(request.url()).origin !== new URL(this.home).origin)
        this.complaints.push(request.url());
    });
  }

  async load(path: string, heading: string | RegExp) {
    await this.page.goto(this.home + path);
    await this.heading(heading);
  }

  /** As by a link, which takes a fraction of the time to load the page. */
  async go(path: string, heading: string | RegExp) {
    if (!this.page.url().startsWith(this.home)) return this.load(path, heading);
    await this.page.evaluate((href) => {
      const link = document.body.appendChild(Object.assign(document.createElement("a"), { href }));
      link.click();
      link.remove();
    }, path);
    await this.heading(heading);
  }

  texts = (selector: string) =>
    this.page.evaluate(
      (all) =>
        [...document.querySelectorAll(all)].map((one) => one.textContent.replaceAll("\u202f", " ")),
      selector,
    );

  heading = (expected: string | RegExp) => this.shows(expected, "h1");

  shows = (expected: string | RegExp, selector = "main") =>
    eventually(async () => {
      const text = (await this.texts(selector)).join("\n");
      assert.ok(
        typeof expected === "string" ? text.includes(expected) : expected.test(text),
        `no ${expected} in ${selector}: ${text.slice(0, 600)}`,
      );
    });

  click = (text: string, within = "main") =>
    this.page.locator(`${within} :is(a, button):text-is("${text}")`).click();

  /** Fills and sends the form that has this button. */
  async submit(button: string, fields: Record<string, string>) {
    const form = this.page.locator(`form:has(button:text-is("${button}"))`);
    for (const [label, text] of Object.entries(fields))
      await form.getByLabel(label, { exact: true }).fill(text);
    await this.click(button, "form");
  }

  expand = (title: string) => this.page.locator("summary .title", { hasText: title }).click();

  focusIsOn = (text: string) => becomes(() => this.texts(":focus"), [text]);

  clipboard = () => this.page.evaluate(() => navigator.clipboard.readText());

  private async violations(runOnly: string[]) {
    if (!(await this.page.evaluate("window.axe !== undefined")))
      await this.page.evaluate(`${axe.source};0`);
    return this.page.evaluate(async (runOnly) => {
      // Further rows are like the first ones.
      const context = { exclude: [":is(.long-list, .disclosures) > :nth-child(n + 16)"] };
      const { violations } = await (window as unknown as { axe: typeof axe }).axe.run(context, {
        runOnly,
        preload: false,
        resultTypes: ["violations"],
      });
      return violations.map(
        ({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`,
      );
    }, runOnly);
  }

  private async photograph(name: string) {
    if (SCREENSHOTS) await this.page.screenshot({ path: `${SCREENSHOTS}/${name}.png` });
  }

  /** WCAG 2.2 AA in light and dark, and fits(). */
  async inspect(name: string) {
    await this.photograph(`${name}-light`);
    const problems = await this.violations([
      "wcag2a",
      "wcag2aa",
      "wcag21a",
      "wcag21aa",
      "wcag22aa",
      "best-practice",
    ]);
    await this.page.emulateMedia({ colorScheme: "dark" });
    await this.photograph(`${name}-dark`);
    problems.push(...(await this.violations(["color-contrast"])));
    await this.page.emulateMedia({ colorScheme: "light" });
    await this.fits(name);
    assert.deepEqual(problems, [], `${name}: ${problems.join("\n")}`);
  }

  /** Nothing sticks out of its column, from a phone to a wide screen, or is cut on a laptop. */
  async fits(name: string) {
    const overflowing: number[] = [];
    for (const width of [320, 740, 1440, 2200]) {
      await this.page.setViewportSize({ ...DESKTOP, width });
      await this.photograph(`${name}-${width}`);
      if (await this.page.evaluate(overflows)) overflowing.push(width);
      if (width === 1440) assert.deepEqual(await this.page.evaluate(cutTexts), [], name);
    }
    await this.page.setViewportSize(DESKTOP);
    assert.deepEqual(overflowing, [], `${name} overflows at ${overflowing} px`);
  }
}
