// @ts-check
// Guesses whether a value is a secret. The guess keeps passwords off a shared screen; it is no access control.

const SECRET_NAMES = [
    /pass(word|wd|phrase)|pwd|secret|token|credential|connection[-_.]?string|authorization/i,
    /(^|[^a-z])(pass|salt|dsn|sas|keys?)([^a-z]|$)/i,
    /(api|access|account|private|signing|encryption|license|master|shared)[-_.]?key/i,
    /[a-z]Keys?(\/|$)/,
];

const SECRET_TEXTS = [
    /(password|passwd|pwd|secret|token|(api|access|account|private)[-_]?key|\bsig|\bsk)["']?\s*[=:>]/i,
    /:\/\/[^\s/@:]*:[^\s/@]+@/,
    /PRIVATE KEY/,
    /\b(eyJ[\w-]{10}|AKIA[A-Z0-9]{12}|gh[pousr]_\w{10}|[sr]k[-_](live|test|proj)[-_]|xox[abprs]-|Bearer \S)/,
];

/** A preview that ends inside "user:password@host" has lost the "@" that marks the password. */
const CUT_USER_INFO = /:\/\/[^\s/@:]*:(?!\d*$)[^\s/@]*$/;

/** A switch such as RequirePassword reveals nothing. */
const HARMLESS = /^\s*(true|false)?\s*$/i;

/**
 * @param {string} path
 * @param {string} text the value, or its beginning
 * @returns {boolean}
 */
export function looksSecret(path, text) {
    if (HARMLESS.test(text)) {
        return false;
    }
    return SECRET_NAMES.some((name) => name.test(path)) || [...SECRET_TEXTS, CUT_USER_INFO].some((pattern) => pattern.test(text));
}
