using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Decides what a <see cref="Principal"/> may do, for the TCP gateway and the HTTP API alike. Each method returns null if the
/// request is allowed. To add a permission, parse it in <see cref="AccessEntry"/>, expose it on the principal, and check it here.
/// </summary>
internal static class Authorizer
{
    /// <summary>Matches the 16-digit names that the store gives to appended files.</summary>
    private const string AppendedNames = "????????????????";

    /// <summary>Requires permission to read something. The path appears only in the message.</summary>
    public static Denial? AuthorizeAnyRead(this Principal principal, string? path = null) =>
        principal.CanRead ? null : Deny(principal, "read", path ?? "anything");

    /// <summary>Requires permission to write something, as renewing a lease does. The path appears only in the message.</summary>
    public static Denial? AuthorizeAnyWrite(this Principal principal, string? path = null) =>
        principal.CanWrite ? null : Deny(principal, "write", path ?? "anything");

    /// <summary>Requires permission to read a file. An access token may read its own entry.</summary>
    public static Denial? AuthorizeRead(this Principal principal, string path)
    {
        var isAllowed = principal.Token is not { } token
            ? principal.CanRead
            : Matches(principal.Readable, path) || MayUseLease(principal, path) || AccessEntry.PathsOf(token).Contains(path);
        return isAllowed ? null : Deny(principal, "read", path);
    }

    /// <summary>Requires permission to read every file that a pattern can match.</summary>
    public static Denial? AuthorizeRead(this Principal principal, Glob files)
    {
        var isAllowed = principal.Token is null ? principal.CanRead : files.IsCoveredBy(principal.Readable);
        return isAllowed ? null : Deny(principal, "read all of", files.Pattern);
    }

    /// <summary>
    /// Determines whether an access token may read something below a directory. If it is denied the directory itself, it gets
    /// the <see cref="PermittedTree"/> instead.
    /// </summary>
    public static bool MayReadBelow(this Principal principal, string directory) =>
        DoozerPath.IsValid(directory) && principal.Readable.Any(pattern => PermittedTree.MayMatchBelow(pattern, directory));

    /// <summary>Determines whether a path is one of an access token's own, which searches and watches may show.</summary>
    public static bool Covers(this Principal principal, string path) => Matches(principal.Readable, path);

    /// <summary>Returns the usage of the access tokens whose entries the caller may read.</summary>
    public static IEnumerable<TokenUsage> ListTokens(this Principal? principal, StoreView view) =>
        TokenUsage.List(view, path => principal?.AuthorizeRead(path) is null);

    /// <summary>Requires permission to list every name in a directory.</summary>
    public static Denial? AuthorizeList(this Principal principal, string directory)
    {
        if (principal.Token is null)
        {
            return principal.AuthorizeAnyRead();
        }

        // A path that forms no valid pattern cannot be compared with the token's patterns.
        return Glob.TryParse(DoozerPath.Combine(directory, "*"), out var names)
            ? principal.AuthorizeRead(names)
            : Deny(principal, "read", "an invalid path");
    }

    /// <summary>Requires permission to set or delete a file.</summary>
    public static Denial? AuthorizeWrite(this Principal principal, string path)
    {
        var isAllowed = principal.Token is null
            ? principal.CanWrite
            : MayUseLease(principal, path) || (MayChange(principal, path) && Matches(principal.Writable, path));
        return isAllowed ? null : Deny(principal, "write", path);
    }

    /// <summary>Requires permission for every part of a transaction, whichever branch runs.</summary>
    /// <param name="principal">The caller.</param>
    /// <param name="transaction">The transaction. A condition reveals a file's state, so it counts as a read.</param>
    /// <param name="reads">The files to read afterward.</param>
    public static Denial? Authorize(this Principal principal, DoozerTransaction transaction, IEnumerable<string> reads)
    {
        if (principal.Token is null)
        {
            return principal.AuthorizeAnyWrite();
        }

        // Leases come last, so that the message names the file that the caller wanted to write.
        var writes = transaction.Then.Concat(transaction.Else).OrderBy(static write => LeaseId.TryParsePath(write.Path, out _));
        var paths = transaction.If.Select(static compare => compare.Path).Concat(reads);
        return writes.Select(write => AuthorizeChange(principal, write))
            .Concat(paths.Select(path => principal.AuthorizeRead(path)))
            .FirstOrDefault(static denial => denial is not null)
            ?? principal.AuthorizeAnyWrite();
    }

    /// <summary>Runs all checks for a write: the permissions, the quota of access tokens, and the ownership of leases.</summary>
    /// <returns>The request to submit, in which new leases record their owner; or a denial.</returns>
    public static async ValueTask<(WriteRequest Request, Denial? Denial)> AuthorizeAsync(
        this Principal principal, WriteRequest request, IStoreNode node, CancellationToken cancellationToken)
    {
        var denial = principal.Authorize(request.Transaction, request.Read ?? []);
        if (denial is not null || principal is not { Token: { } token, IsOperator: false })
        {
            return (request, denial);
        }

        if (!await node.HasRoomAsync(request.Transaction, node.Current.SizeBytes * 100 / Ceiling.TokenPercent))
        {
            var detail = $"the store is nearly full, and the remaining space is not available to the access token '{token}'; "
                + "delete files, or ask an operator for more space";
            return (request, new(DoozerErrorCode.LimitExceeded, detail) { IsFull = true });
        }

        return await LeaseOwners.ClaimAsync(token, request, node, cancellationToken);
    }

    /// <summary>Submits a write that <see cref="AuthorizeAsync"/> allowed. It continues even if the caller disconnects.</summary>
    public static Task<WriteReply> SubmitAsync(this Principal? principal, WriteRequest request, IStoreNode node) =>
        principal?.Token is { } token
            ? node.WriteAsTokenAsync(token, request)
            : node.WriteAsync(request, CancellationToken.None);

    private static Denial? AuthorizeChange(Principal principal, DoozerWrite write) => write.Kind switch
    {
        WriteKind.Nop => null,

        // Whether an addition overflows reveals the value.
        WriteKind.Add => principal.AuthorizeRead(write.Path) ?? principal.AuthorizeWrite(write.Path),
        WriteKind.Append => AuthorizeAppend(principal, write.Path),
        _ => principal.AuthorizeWrite(write.Path),
    };

    /// <summary>The store chooses the file's name, so the token must allow every name that it can choose.</summary>
    private static Denial? AuthorizeAppend(Principal principal, string directory)
    {
        var isAllowed = MayChange(principal, DoozerWrite.AppendedPath(directory, default))
            && Glob.TryParse(DoozerPath.Combine(directory, AppendedNames), out var names)
            && names.IsCoveredBy(principal.Writable);
        return isAllowed ? null : Deny(principal, "write", DoozerPath.Combine(directory, "*"));
    }

    /// <summary>Only operators may change control files, even if a token's pattern covers them.</summary>
    private static bool MayChange(Principal principal, string path) => principal.IsOperator || !ControlFiles.Contains(path);

    /// <summary>Leases have random names that no pattern lists; <see cref="LeaseOwners"/> protects them instead.</summary>
    private static bool MayUseLease(Principal principal, string path) => principal.CanWrite && LeaseId.TryParsePath(path, out _);

    private static bool Matches(Glob[] patterns, string path) => patterns.Any(pattern => pattern.IsMatch(path));

    private static Denial Deny(Principal principal, string action, string path)
    {
        if (principal.Token is not { } token)
        {
            return Denial.Forbidden();
        }

        var instead = AllowedNames.Describe(action == "write" ? principal.Writable : principal.Readable, path);
        return Denial.Forbidden($"the access token '{token}' lacks permission to {action} {path}{instead}");
    }
}
