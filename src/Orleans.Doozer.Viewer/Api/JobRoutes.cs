using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Lists and controls jobs. The routes use this node's clock, because reading the store's takes a write.</summary>
internal sealed class JobRoutes(ViewerNode node, ReadBarrier barrier, TimeProvider time)
{
    private const int PageJobs = 100;
    private const int PageJobsMax = 1000;
    private const int AttemptsMax = 10;
    private static readonly Glob Files = Glob.Parse(JobFiles.AllOf("*"));

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/api/jobs", ApiRouting.ReadMethods, ListAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapPost("/api/job", ControlAsync).WithMetadata(AccessRequirement.WriteFiles);
    }

    private async Task<IResult> ListAsync(HttpContext context, string? search, bool? problems, int? limit)
    {
        var serving = node.Require(context);
        var token = context.RequireSearch(Files);
        var count = StoreReader.RequireLimit(limit, PageJobs, PageJobsMax);
        var query = new JobQuery(search ?? "", problems == true, context.Request.Query["first"], count);
        var view = await barrier.ReadLatestAsync(context, serving);
        var reader = new JobReader(view, TokenAuthorization.CallerOf(context), token, time.GetUtcNow());
        var reply = await reader.ReadAsync(query, context.RequestAborted);
        return TypedResults.Json(reply, ViewerJson.Shapes.JobsReply);
    }

    private async Task<IResult> ControlAsync(HttpContext context, string? path, string? command, long? revision, long? run)
    {
        var serving = node.Require(context);
        var file = StoreReader.RequirePath(serving, path);
        if (!DoozerPath.IsAtOrBelow(file, JobFiles.Directory) || JobFiles.Find(file) is not (var directory, IsState: true))
        {
            throw ViewerException.BadRequest($"{file} is not a job's state file; send a path that GET /api/jobs lists");
        }

        var apply = ParseCommand(command, StoreWriter.AuthorOf(context));

        // The replies reveal the job's state, so the permission is also required if nothing is written.
        TokenAuthorization.Require(TokenAuthorization.CallerOf(context).Token?.AuthorizeWrite(file));
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
            var (seen, changes) = Plan(view, directory, revision, run, apply);
            var written = changes.Count == 0 ? seen : await StoreWriter.WriteAsync(context, serving, changes, []);
            if (written is { } result)
            {
                return TypedResults.Json(new WriteResult(result), ViewerJson.Shapes.WriteResult);
            }
        }

        throw ViewerException.Conflict("the job changed during every attempt, so the command was not applied; retry");
    }

    /// <summary>Returns the revision of a job's state, and the changes that a command makes to its files.</summary>
    private static (long Revision, List<FileChange> Changes) Plan(
        StoreView view, string directory, long? expected, long? run, Func<JobState, bool, JobState> apply)
    {
        var path = JobFiles.StateOf(directory);
        if (view.GetEntry(path) is not { } file || JobState.Parse(file.Value.Span) is not { } state)
        {
            throw ViewerException.NotFound($"{path} does not contain a job's state; GET /api/jobs lists the jobs");
        }

        if (expected is { } revision && revision != file.Revision.Value)
        {
            throw ViewerException.Conflict("the job has changed, so the command was not applied; check the job, and retry");
        }

        if (run is not null && run != JobReader.FindRun(state))
        {
            throw ViewerException.Conflict("that run has already completed, so the command was not applied");
        }

        var claim = view.GetEntry(JobFiles.ClaimOf(directory));
        var changed = apply(state, claim is not null);
        List<FileChange> changes = [];
        if (changed != state)
        {
            changes.Add(new(path, file.Revision.Value, changed.Format()));
        }

        if (claim is not null && JobControl.CompletesRun(state, changed))
        {
            changes.Add(new(claim.Path, claim.Revision.Value, null));
        }

        return (file.Revision.Value, changes);
    }

    private Func<JobState, bool, JobState> ParseCommand(string? command, string author) => command switch
    {
        "run" => (state, isClaimed) => JobControl.Run(state, isClaimed, time.GetUtcNow())
            ?? throw ViewerException.Conflict("the job is already running, or has a pending run"),
        "cancel" or "forceCancel" => (state, isClaimed) =>
            JobControl.Cancel(state, isClaimed, force: command == "forceCancel", author, time.GetUtcNow())
            ?? throw ViewerException.Conflict("the job has no run or retry to cancel"),
        "pause" => (state, isClaimed) => JobControl.Pause(state, isClaimed, time.GetUtcNow()),
        "resume" => (state, isClaimed) => JobControl.Resume(state, isClaimed, time.GetUtcNow()),
        _ => throw ViewerException.BadRequest("the command must be run, cancel, forceCancel, pause or resume"),
    };
}
