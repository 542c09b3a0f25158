using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Finds what uses a store's space, for <c>doozer du</c> and the web UI.</summary>
/// <param name="target">A directory, a file, or a pattern of files.</param>
/// <param name="principal">The caller, or null for one that may read everything.</param>
internal sealed class SpaceScan(Glob target, Principal? principal)
{
    public const int DefaultGroups = 50;
    public const int MaxGroups = 1000;

    /// <summary>Denies a caller that may read no part of the target.</summary>
    public Denial? Authorize() =>
        principal is null || principal.MayReadBelow(target.Scope) ? null : principal.AuthorizeRead(target);

    /// <summary>Sums the files that the caller may read. It runs in short time slices, so it does not delay consensus.</summary>
    public async Task<SpaceAnswer> RunAsync(StoreView view, int limit, CancellationToken cancellationToken)
    {
        var files = SelectFiles(view);

        // Whether the result is partial must not reveal whether hidden files exist.
        var token = principal?.AuthorizeRead(files) is null ? null : principal;
        var tally = new SpaceTally(target.Scope, target.IsLiteral && target.Scope != DoozerPath.Root, limit);
        using var work = new SlowWorkLimiter();
        foreach (var file in view.WalkSteps(files))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken).ConfigureAwait(false);
            }

            if (file is not null && token?.Covers(file.Path) != false)
            {
                tally.Add(file.Path, file.Value.Length);
            }
        }

        var answer = tally.Complete();
        answer.Partial = token is not null;
        return answer;
    }

    private Glob SelectFiles(StoreView view)
    {
        if (!target.IsLiteral || view.Stat(target.Pattern).IsFile)
        {
            return target;
        }

        // A path of nearly the maximum length has no room for "**", and none for a subdirectory.
        var hasFiles = Glob.TryParse(DoozerPath.Combine(target.Pattern, "**"), out var below)
            || Glob.TryParse(DoozerPath.Combine(target.Pattern, "*"), out below);
        return hasFiles ? below! : target;
    }
}
