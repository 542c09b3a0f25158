// @ts-check
// Mirrors the rule by which .NET clients ignore an announced address: Uri.TryCreate, and ServiceAddress.FindProblem.

const WILDCARD_HOSTS = ['0.0.0.0', '[::]', '*', '+'];
const AUTHORITY = /^[a-z][a-z\d+.-]*:\/\/(?:[^/?#@]*@)?(?<host>\[[^\]]*\]|[^/?#:]*)/i;

// A browser accepts hosts that .NET rejects, such as those with punctuation or an empty label.
const HOST = /^(?:\[.+\]|(?:[\p{L}\p{N}_][\p{L}\p{M}\p{N}_-]*(?:\.|$))+)$/u;

/**
 * @param {string} text
 * @returns {string} Why clients ignore the address, or an empty string.
 */
export function findAddressProblem(text) {
    const host = AUTHORITY.exec(text.trim())?.groups?.host ?? '';
    const address = URL.parse(text);
    if (WILDCARD_HOSTS.includes(host) || WILDCARD_HOSTS.includes(address?.hostname ?? '') || address?.port === '0') {
        return 'Clients ignore this entry, because its host or port is a wildcard.';
    }
    return address !== null && HOST.test(host) ? '' : 'Clients ignore this entry, because it is not a URL with a valid host.';
}
