// @ts-check
// Where the page starts: it puts the parts together and shows the view that the address names.

import { Health } from './api/health.js';
import { ApiError, Http } from './api/http.js';
import { Live } from './api/live.js';
import { SessionState } from './api/session.js';
import { Drafts } from './model/drafts.js';
import { Announcer } from './shell/announcer.js';
import { createHeader } from './shell/header.js';
import { bindToIdentity } from './shell/identity.js';
import { createNotices } from './shell/notices.js';
import { Router } from './shell/router.js';
import { Stage } from './shell/stage.js';

/**
 * What every view is given.
 * @typedef {object} App
 * @property {Http} http
 * @property {SessionState} session
 * @property {Live} live
 * @property {Health} health
 * @property {Router} router
 * @property {Drafts} drafts
 * @property {Announcer} announcer
 */

const http = new Http();
const session = new SessionState(http);
const live = new Live(http, session);
/** @type {App} */
const app = { http, session, live, health: new Health(live, session), router: new Router(), drafts: new Drafts(), announcer: new Announcer(element('announcer')) };

/** @param {string} id */
function element(id) {
    const found = document.getElementById(id);
    if (!found) {
        throw new Error(`index.html has no element ${id}`);
    }
    return found;
}

bindToIdentity(app);
createHeader(app, element('header'));
createNotices(app, element('notices'));
const stage = new Stage(app, element('main'));

app.router.current.follow((route) => void stage.show(route));

// A connection closes with its session, and needs the next one.
session.current.follow((now) => {
    if (now?.access === 'none') {
        live.stop();
    } else if (now && ['stopped', 'signedOut'].includes(live.socket.phase.value)) {
        live.start();
    }
    void stage.show(app.router.current.value);
});

try {
    await session.refresh();
} catch (error) {
    if (!(error instanceof ApiError)) {
        throw error;
    }
    // Not answered yet: the connection keeps asking.
    live.start();
}
