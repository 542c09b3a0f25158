using Microsoft.AspNetCore.Http.Features;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Runs the completion callbacks, as Kestrel does. They release the memory that a request has reserved.</summary>
internal sealed class CompletableResponse : HttpResponseFeature
{
    private readonly Stack<Func<Task>> _callbacks = [];

    public override void OnCompleted(Func<object, Task> callback, object state) => _callbacks.Push(() => callback(state));

    public async Task CompleteAsync()
    {
        while (_callbacks.TryPop(out var callback))
        {
            await callback();
        }
    }
}
