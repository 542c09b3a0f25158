using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles SPACE, which reports the largest groups of files without their values.</summary>
internal static class SpaceVerb
{
    public static async Task<Response> RunAsync(ClientRequest request)
    {
        if (!CallBody.TryRead(request, SpaceCall.Parser, out var call, out var refusal)
            || !GlobArgument.TryParse(call.Path, out var target, out refusal))
        {
            return refusal;
        }

        var scan = new SpaceScan(target, request.Session.Principal);
        if (scan.Authorize() is { } denial)
        {
            return denial.ToResponse();
        }

        var view = await request.ReadAsync(new(target.Scope));
        var limit = call.Limit > 0 ? Math.Min(call.Limit, SpaceScan.MaxGroups) : SpaceScan.DefaultGroups;
        return request.Answer(view.Revision.Value, await scan.RunAsync(view, limit, request.Session.Aborted));
    }
}
