// @ts-check
// What a page holds belongs to the identity that loaded it. Loading the page again is the one way to discard all of it, so no
// view or cache needs a rule of its own. Only the drafts and the addresses outlive a page, and they record their owner.

/**
 * @param {import('../main.js').App} app
 * @returns {void}
 */
export function bindToIdentity({ session, drafts, live, router }) {
    let isDiscarded = false;

    function discardPage() {
        if (isDiscarded) {
            return;
        }
        isDiscarded = true;
        live.stop();
        drafts.close();

        // The browser shows the old page until the node has sent the new one.
        document.body.replaceChildren();
        location.reload();
    }

    // A page in the back-forward cache misses a sign-out or a revocation.
    addEventListener('pageshow', (event) => {
        if (event.persisted) {
            discardPage();
        }
    });
    session.onOtherIdentity = discardPage;
    session.onSignOut = () => {
        drafts.clear();
        discardPage();
    };
    session.current.follow((now) => {
        if (now?.signedIn && now.user !== undefined) {
            drafts.open(now.user, now.readable ?? ['/**']);
            router.setUser(now.user);
        } else if (now) {
            router.setUser(null);
        }
    });
}
