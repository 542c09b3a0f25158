// @ts-check
// What is chosen in the tree: a file with its value and history, a directory, or nothing.

import { fill, h, set } from '../../lib/dom.js';
import { integer } from '../../lib/format.js';
import { combine, link, ROOT } from '../../lib/paths.js';
import { isEncrypted } from '../../lib/value-format.js';
import { visible } from '../../lib/visible.js';
import { FileModel } from '../../model/file-model.js';
import { confirmDelete } from './delete-dialog.js';
import { DirectoryView } from './directory-view.js';
import { Editor } from './editor.js';
import { HistoryView } from './history-view.js';
import { openNewFile } from './new-file-dialog.js';
import { PaneHead } from './pane-head.js';
import { openRestore } from './restore-dialog.js';
import { StoredValueView } from './stored-value-view.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../shell/router.js').Route} Route
 * @typedef {{ changeRoute: (change: { view?: string, path?: string, revision?: number | null }) => void, close: () => void }} Moves
 */

/** A value that changes all the time is drawn at most this often. */
const DRAW_MS = 150;

export class FilePane {
    #path = ROOT;
    #tab = 'tree';
    /** @type {Editor | null} */
    #editor = null;
    /** Whether an editor is being made: it may need the whole value first. */
    #opening = false;
    /** The path that the body shows. */
    #bodyPath = ROOT;
    /** The file whose Edit button was clicked on the History tab. */
    #editNext = '';
    #drawn = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #later;

    /** @param {App} app @param {Moves} moves */
    constructor(app, moves) {
        this.app = app;
        this.moves = moves;
        this.model = new FileModel(app.http, app.live);
        this.model.onChange = () => this.#changed();
        this.value = new StoredValueView(app, () => app.http.raw(this.#path, this.#shownRevision()));
        this.history = new HistoryView(app, () => this.#draw());
        this.directory = new DirectoryView(app, () => this.#draw());
        this.head = new PaneHead({
            close: () => moves.close(), edit: () => this.#editByHand(), remove: () => this.#remove(),
            restore: () => this.#restore(),
            copied: (what) => app.announcer.say(`${what} copied`),
        }, this.value.modes);
        this.body = h('div', { class: 'pane-body' });
        this.drafts = h('div');
        this.home = h('div', {}, this.drafts, h('div', { class: 'empty' }, h('p', {}, 'Choose a file to see its value and its history.'),
            h('p', { class: 'quiet' }, 'Keys in the tree: up and down move, right and left open and close a directory, Enter selects.')));
        this.element = h('section', { class: 'pane', 'aria-label': 'Selected file', 'data-testid': 'pane' }, this.head.element, this.body);
        app.session.current.follow(() => this.#draw());
    }

    /**
     * @param {Route} route
     * @param {number | null} revision null: live
     * @param {string | undefined} kind what the tree knows to be there
     */
    show(route, revision, kind) {
        if (route.path !== this.#path || route.view !== this.#tab || revision !== this.model.revision) {
            this.#editor = null;
        }
        if (route.path !== this.#path) {
            this.value.reset();
        }
        this.#path = route.path;
        this.#tab = route.view;
        set(this.element, 'data-open', kind === 'directory' ? 'directory' : String(route.path !== ROOT));
        if (route.path === ROOT) {
            this.model.close();
        } else {
            void this.model.open(route.path, revision, kind === 'directory');
        }
        if (this.#editNext === route.path) {
            void this.#edit(true);
        }
        this.#editNext = '';
        this.#draw();
    }

    /** @param {string} directory where the new file most likely belongs */
    create(directory) {
        openNewFile(this.app, combine(directory, ''), (path) => this.moves.changeRoute({ path, revision: null }));
    }

    #shownRevision() {
        const { content, revision } = this.model;
        return content.kind === 'file' ? content.file.revision : revision;
    }

    #changed() {
        clearTimeout(this.#later);
        const wait = this.#drawn + DRAW_MS - performance.now();
        if (wait <= 0) {
            this.#draw();
        } else {
            this.#later = setTimeout(() => this.#draw(), wait);
        }
    }

    #draw() {
        this.#drawn = performance.now();
        const { content, revision } = this.model;
        if (this.#path === ROOT) {
            fill(this.head.element);
            this.#drawHome();
            return;
        }
        if (!this.#editor && !this.#opening && revision === null && this.#tab === 'tree' && this.app.session.canWrite && this.app.drafts.get(this.#path)) {
            void this.#edit(false);
        }
        if (content.kind === 'file' && !this.#editor) {
            this.value.show(content.file);
        }
        // An access token may write only some of the files that it reads.
        const canWrite = content.kind === 'file' ? content.file.writable === true : this.app.session.canWrite;
        this.head.draw({ path: this.#path, tab: this.#tab, revision, content, canWrite, editing: this.#editor !== null });
        if (this.#editor) {
            this.#editor.seen(content.kind === 'file' ? content.file : null, content.kind === 'missing');
            this.#put(this.#editor.element);
        } else if (this.#tab === 'history' && content.kind !== 'directory') {
            this.#drawHistory(canWrite);
        } else if (content.kind === 'file') {
            this.#put(this.value.element);
        } else if (content.kind !== 'loading') {
            this.#put(this.#describe());
        } else if (this.#bodyPath !== this.#path) {
            fill(this.body);
        }
        this.#bodyPath = this.#path;
    }

    /** @param {boolean} canWrite */
    #drawHistory(canWrite) {
        const { content, revision } = this.model;
        this.history.show(this.#path, content, canWrite);
        if (content.kind !== 'missing') {
            this.history.element.hidden = false;
            this.#put(this.history.element);
            return;
        }

        // A missing path may have been a file, a directory or both.
        this.directory.show(this.#path, revision, null);
        this.directory.element.hidden = !this.history.isEmpty && !this.directory.log.hasContent;
        this.history.element.hidden = this.history.isEmpty;
        this.#put(this.history.element, this.directory.element);
    }

    /** Nothing is chosen: what is still to be saved is what somebody looks for. */
    #drawHome() {
        const { paths } = this.app.drafts;
        fill(this.drafts, paths.length > 0 && h('p', { class: 'notice warning', 'data-testid': 'drafts' }, 'Not saved yet: ',
            ...paths.flatMap((path, i) => [i > 0 ? ', ' : '', h('a', { href: link('tree', path) }, visible(path))])));
        this.#put(this.home);
    }

    #describe() {
        const { content, revision } = this.model;
        switch (content.kind) {
            case 'directory':
                this.directory.show(this.#path, revision, content.count);
                this.directory.element.hidden = false;
                return this.directory.element;
            case 'missing':
                return h('div', { class: 'empty', 'data-testid': 'missing' }, h('p', {}, revision === null ? 'There is no such file or directory.'
                    : `There was no such file or directory at revision ${integer(revision)}.`),
                    this.#tab !== 'history' && h('p', {}, 'If it was deleted, ', h('a', { href: link('history', this.#path) }, 'its history'), ' can restore it.'));
            default:
                return h('p', { class: 'notice danger' }, content.kind === 'problem' ? visible(content.message) : '');
        }
    }

    /** @param {...HTMLElement} elements */
    #put(...elements) {
        const { children } = this.body;
        if (children.length !== elements.length || elements.some((element, index) => children[index] !== element)) {
            fill(this.body, ...elements);
        }
    }

    #editByHand() {
        if (this.#tab === 'tree') {
            void this.#edit(true);
        } else {
            this.#editNext = this.#path;
            this.moves.changeRoute({ view: 'tree' });
        }
    }

    /** @param {boolean} byHand whether somebody asked for it; a draft comes back without taking the focus */
    async #edit(byHand) {
        const { content } = this.model;
        const [path, draft] = [this.#path, this.app.drafts.get(this.#path)];
        const file = content.kind === 'file' ? content.file
            : (content.kind === 'missing' || content.kind === 'directory') && draft ? { at: 0, path, revision: -1, length: 0, encoding: /** @type {const} */ ('text'), value: '', truncated: false } : null;
        if (!file || this.#opening || isEncrypted(file)) {
            return;
        }
        this.#opening = true;
        try {
            const editor = await Editor.open(this.app, file, () => this.#edited(path));
            if (path !== this.#path || this.#tab !== 'tree') {
                return;
            }
            this.#editor = editor;
        } finally {
            this.#opening = false;
        }
        this.#draw();
        if (byHand) {
            this.#editor?.focus();
        }
    }

    /** The keyboard goes on where it was before. @param {string} path */
    #edited(path) {
        // A slow save can complete after the user has opened another file's editor.
        if (path !== this.#path) {
            return;
        }
        this.#editor = null;
        void this.model.refresh().then(() => this.head.focusEdit());
        this.#draw();
        this.head.focusEdit();
    }

    #restore() {
        const { revision } = this.model;
        if (revision !== null) {
            openRestore(this.app, this.#path, revision, () => this.moves.changeRoute({ revision: null }));
        }
    }

    #remove() {
        const { content } = this.model;
        if (content.kind === 'file') {
            confirmDelete(this.app, content.file, () => void this.model.refresh());
        }
    }
}
