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

        var deleted = changes.Where(change => change.Value is null).Select(change => change.Path).ToList();
        var written = changes.Select(change => change.Path).Except(deleted).ToList();
        if (DescribeOtherSpellings(context, view, written, deleted.Contains).FirstOrDefault() is { } cause)
        {
            throw Refusal("spelling", $"{cause}; edit that file instead, or delete it");
        }
    }

    /// <summary>Describes each written setting that is stored under another spelling, in a file that is not ignored.</summary>
    public static IEnumerable<string> DescribeOtherSpellings(
        HttpContext context, StoreView view, IReadOnlyList<string> written, Func<string, bool> isIgnored)
    {
        var token = TokenAuthorization.CallerOf(context).Token;
        var spellings = new SettingSpellings();
        foreach (var application in written.GroupBy(SettingSpellings.FindGlob))
        {
            if (application.Key is not { } glob)
            {
                continue;
            }

            foreach (var file in FindCandidates(view, Glob.Parse(glob), new([.. application])))
            {
                if (token.Shows(file) && !isIgnored(file))
                {
                    spellings.Add(file);
                }
            }
        }

        foreach (var path in written)
        {
            if (spellings.FindOther(path) is { } other)
            {
                yield return SettingSpellings.Describe(path, other);
            }
        }
    }

    private static IEnumerable<string> FindCandidates(StoreView view, Glob files, SpellingSearch search)
    {
        string? after = null;
        bool skips;
        do
        {
            skips = false;
            foreach (var file in view.Walk(files, after))
            {
                yield return file.Path;
                after = search.ContinueAfter(file.Path);
                skips = after != file.Path;
                if (skips)
                {
                    break;
                }
            }
        }
        while (skips);
    }

    private static ViewerException Refusal(string code, string cause) =>
        new(StatusCodes.Status409Conflict, code, $"nothing was changed: {cause}");
}
