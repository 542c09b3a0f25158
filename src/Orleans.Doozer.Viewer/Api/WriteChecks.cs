using Microsoft.AspNetCore.Http;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Writes;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Refuses the mistakes of a person's write that the CLI refuses too.</summary>
internal static class WriteChecks
{
    /// <exception cref="ViewerException">A write would expose a secret, or would not take effect as a setting.</exception>
    public static void Require(HttpContext context, StoreView view, IReadOnlyList<FileChange> changes)
    {
        foreach (var (path, revision, value, _) in changes)
        {
            // With any other revision, the transaction's condition reports a conflict.
            var stored = view.GetEntry(path);
            if (value is { } content && stored?.Revision.Value == revision
                && PlaintextRule.IsViolated(stored.Value.Span, content.Span))
            {
                throw Refusal("plaintext", $"{PlaintextRule.Describe(path)}; write it with 'doozer put --encrypt' instead");
            }
        }

        RequireStoredSpellings(context, view, changes);
    }

    private static void RequireStoredSpellings(HttpContext context, StoreView view, IReadOnlyList<FileChange> changes)
    {
        var token = TokenAuthorization.CallerOf(context).Token;
        var deleted = changes.Where(change => change.Value is null).Select(change => change.Path).ToList();
        var written = changes.Select(change => change.Path).Except(deleted).ToList();
        var spellings = new SettingSpellings();
        foreach (var glob in written.Select(SettingSpellings.FindGlob).OfType<string>().Distinct())
        {
            foreach (var file in view.Walk(Glob.Parse(glob)))
            {
                if (token.Shows(file.Path) && !deleted.Contains(file.Path))
                {
                    spellings.Add(file.Path);
                }
            }
        }

        foreach (var path in written)
        {
            if (spellings.FindOther(path) is { } other)
            {
                throw Refusal("spelling", $"{SettingSpellings.Describe(path, other)}; edit that file instead, or delete it");
            }
        }
    }

    private static ViewerException Refusal(string code, string cause) =>
        new(StatusCodes.Status409Conflict, code, $"nothing was changed: {cause}");
}
