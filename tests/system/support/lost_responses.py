"""A connection that breaks after the node has handled a request."""
import contextlib

# In Firefox, Playwright's routes cannot read a request's body, and so cannot forward it.
LOSE = """suffix => {
    window.intactFetch = window.fetch;
    window.fetch = async (url, options) => {
        const isLost = options.method === "POST" && url.split("?")[0].endsWith(suffix) && !String(options.body).includes('"dry_run":true');
        const response = await intactFetch(url, options);
        if (!isLost) return response;
        await response.arrayBuffer();
        throw new TypeError("Failed to fetch");
    };
}"""


@contextlib.contextmanager
def lost_responses(page, suffix):
    """Affects the POST requests whose path has the suffix, except dry runs."""
    page.evaluate(LOSE, suffix)
    yield
    page.evaluate("() => { window.fetch = intactFetch; }")
